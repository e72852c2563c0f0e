/// A static file of the web console, which the build compiles into the program to serve over HTTP.
#pragma once

#include <string_view>

namespace troupe::monitor {

struct embedded_file {
  std::string_view name;
  std::string_view plain; ///< The uncompressed content.
  std::string_view gzipped;
  std::string_view tag; ///< The HTTP ETag, which changes with the content.
};

} // namespace troupe::monitor
