/// Settings of jobs. `keys()` describes them.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstdint>
#include <vector>

namespace troupe::jobs {

struct jobs_config {
  std::uint32_t under_way_max = 1'000;
  std::chrono::milliseconds retry_after{1'000};
  std::chrono::milliseconds retry_after_max{60'000};
  std::chrono::milliseconds missed_after{60'000};
  std::uint32_t history_max = 10;
  std::chrono::milliseconds finished_retention{std::chrono::hours{24}};

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::jobs
