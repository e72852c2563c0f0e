/// Extracts those lines of a node's log that help to see why the node is not ready.
#pragma once

#include <cstdint>
#include <istream>
#include <string>
#include <vector>

namespace troupe::apps {

struct log_excerpt {
  std::vector<std::string> warnings; ///< The last warnings and errors before `last`.
  std::vector<std::string> last;     ///< The last lines, of any level.
};

/// Reads `in` to its end, keeping a limited number of lines. Supports key=value and JSON logs.
[[nodiscard]] log_excerpt read_excerpt(std::istream& in);

/// The excerpt of the log file `path` from byte `offset` on. Empty when the file cannot be read.
[[nodiscard]] log_excerpt excerpt_of(const std::string& path, std::uint64_t offset);

/// The excerpt of the last 256 KiB of the log file `path`.
[[nodiscard]] log_excerpt excerpt_of_end(const std::string& path);

/// All warnings and errors of `x`, in order.
[[nodiscard]] std::vector<std::string> warnings_in(const log_excerpt& x);

} // namespace troupe::apps
