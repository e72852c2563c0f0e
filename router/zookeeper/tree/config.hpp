/// The `[zookeeper]` settings, for troupe's built-in ZooKeeper-compatible server.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::zookeeper {

struct zookeeper_config {
  actors::address listen{}; ///< Where clients connect. Empty: no port.
  bool tls = false;         ///< Clients must use TLS.
  std::chrono::milliseconds session_timeout_min{4'000};  ///< Clients' timeouts are
  std::chrono::milliseconds session_timeout_max{40'000}; ///< clamped to this range.
  /// The time between sweeps that delete container znodes whose last child is gone.
  std::chrono::milliseconds container_interval{60'000};
  std::uint32_t sessions_max = 50'000;                  ///< In the whole cluster.
  std::size_t tree_bytes_max = std::size_t{128} << 20;  ///< Memory for all znodes.
  std::size_t watch_bytes_max = std::size_t{256} << 20; ///< For this node's watches.

  [[nodiscard]] bool is_on() const { return !listen.host.empty(); }

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::zookeeper
