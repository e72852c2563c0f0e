/// Translates a configuration of nginx into a routes file. docs/proxy/from-nginx.md describes it.
#pragma once

#include "router/front/import/syntax.hpp"
#include "router/front/import/verdicts.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front::nginx {

struct import_options {
  file_source files;

  /// nginx's prefix, where relative folders begin.
  std::string prefix = "/usr/share/nginx";

  std::function<bool(const std::string& path)> exists;
};

struct translation {
  /// `front set` accepts it. Where a directive is refused, its location or server answers 503.
  std::string routes;
  std::vector<verdict> verdicts; ///< One for each directive.

  /// Differences that concern this configuration, and that no single directive causes.
  std::vector<std::string_view> general_differences{};
};

/// Fails with ec::invalid_config if nginx could not read the text either.
[[nodiscard]] expected<translation>
translate(std::string_view text, const std::string& path, const import_options& options);

} // namespace troupe::router::front::nginx
