/// Settings of scheduled jobs: the section `jobs` of a node's configuration.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstdint>
#include <vector>

namespace troupe::jobs {

struct jobs_config {
  std::uint32_t under_way_max = 1'000;          ///< Concurrently active jobs per shard.
  std::chrono::milliseconds retry_after{1'000}; ///< First retry back-off; doubles.
  std::chrono::milliseconds retry_after_max{60'000}; ///< The longest back-off.
  std::chrono::milliseconds missed_after{60'000}; ///< A run this late counts as missed.
  std::uint32_t history_max = 10; ///< Finished runs that each job remembers.
  /// How long a one-time job stays visible after its run.
  std::chrono::milliseconds finished_retention{std::chrono::hours{24}};

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::jobs
