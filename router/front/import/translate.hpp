/// Translates an nginx configuration into the load balancer's routes (docs/proxy/from-nginx.md).
#pragma once

#include "router/front/import/syntax.hpp"
#include "router/front/import/verdicts.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front::nginx {

struct import_options {
  file_source files; ///< Reads included files.

  std::string prefix = "/usr/share/nginx"; ///< Where nginx's relative folders begin.

  /// Required. Tells whether this machine has a document root or a password file.
  std::function<bool(const std::string& path)> exists;
};

struct translation {
  /// TOML for the command `front set`. A block with an untranslatable directive answers 503.
  std::string routes;
  std::vector<verdict> verdicts; ///< For each directive: whether it was translated.

  /// Differences from nginx's behaviour in this configuration that no single directive causes.
  std::vector<std::string_view> general_differences{};
};

/// Translates `text`, the file at `path`. Fails with ec::invalid_config if nginx could not read it.
[[nodiscard]] expected<translation>
translate(std::string_view text, const std::string& path, const import_options& options);

} // namespace troupe::router::front::nginx
