/// The settings `tls.*`, which name the server certificates of the Redis, HTTP and SQL ports.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace troupe::router {

struct client_tls_config {
  std::vector<std::string> certificates{}; ///< PEM files, or folders with them.
  std::chrono::milliseconds certificates_interval{10'000}; ///< Between reload checks.
  bool automatic = false;           ///< Without `certificates`, the node makes its own.
  std::vector<std::string> names{}; ///< Further hosts for that automatic certificate.
  std::chrono::milliseconds certificate_life{std::chrono::days{90}}; ///< If `automatic`.

  /// Whether the ports accept TLS only.
  [[nodiscard]] bool is_on() const { return automatic || !certificates.empty(); }

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router
