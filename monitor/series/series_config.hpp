/// Settings for the metrics that nodes write to the shards. `keys()` describes them.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"

#include <chrono>
#include <vector>

namespace troupe::monitor {

struct series_config {
  std::chrono::milliseconds keep_minutes{std::chrono::hours{24}};
  std::chrono::milliseconds keep_hours{std::chrono::hours{30 * 24}};
  byte_size unwritten_max = mib(16);
  std::chrono::milliseconds finish_max{2'000};

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::monitor
