/// Settings of entities. `keys()` describes them.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <chrono>
#include <cstdint>
#include <vector>

namespace troupe::router {

struct entity_config {
  std::chrono::milliseconds retention = std::chrono::minutes{10};
  std::chrono::milliseconds idle_after = std::chrono::minutes{2};
  byte_size bytes_max = mib(256);
  std::uint32_t waiting_max = 1'000;
  std::uint32_t timers_max = 10'000;
  std::uint32_t exceptions_max = 5;
  std::chrono::milliseconds refuse_for{10'000};
  byte_size replies_bytes_max = kib(16);

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router
