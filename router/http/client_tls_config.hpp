/// The settings `tls.*`, which name the server certificates of the Redis, HTTP and SQL ports.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace troupe::router {

struct client_tls_config {
  std::vector<std::string> certificates{};
  std::chrono::milliseconds certificates_interval{10'000};
  bool automatic = false;
  std::vector<std::string> names{};
  std::chrono::milliseconds certificate_life{std::chrono::days{90}};

  /// Whether the ports accept TLS only.
  [[nodiscard]] bool is_on() const { return automatic || !certificates.empty(); }

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router
