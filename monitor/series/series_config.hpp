/// Settings for the time series of metrics that nodes store in the shards. `keep_minutes` and
/// `keep_hours` are the retention times of the per-minute and the per-hour rows.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"

#include <chrono>
#include <vector>

namespace troupe::monitor {

struct series_config {
  std::chrono::milliseconds keep_minutes{std::chrono::hours{24}};
  std::chrono::milliseconds keep_hours{std::chrono::hours{30 * 24}};
  byte_size unwritten_max = mib(16); ///< Write buffer; if full, drops old minutes.
  std::chrono::milliseconds finish_max{2'000}; ///< Limits the last write at shutdown.

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::monitor
