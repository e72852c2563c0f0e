/// Settings of the ZooKeeper port. `keys()` describes them.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::zookeeper {

struct zookeeper_config {
  actors::address listen{};
  bool tls = false;
  std::chrono::milliseconds session_timeout_min{4'000};
  std::chrono::milliseconds session_timeout_max{40'000};
  std::chrono::milliseconds container_interval{60'000};
  std::uint32_t sessions_max = 50'000;
  std::size_t tree_bytes_max = std::size_t{128} << 20;
  std::size_t watch_bytes_max = std::size_t{256} << 20;

  [[nodiscard]] bool is_on() const { return !listen.host.empty(); }

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::zookeeper
