/// Skewed wall clocks for the replication simulator, in milliseconds since the run's start.
#pragma once

#include "actors/base/random.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <cstdint>

namespace troupe::lab {

/// No clock is further ahead than this. None is behind.
inline constexpr auto wall_skew_ms = std::uint64_t{50};

/// Returns a clock reading: the true time `now` plus a new random error.
[[nodiscard]] inline std::uint64_t draw_wall_ms(time_point now, random_source& random) {
  const auto since_start = to_milliseconds(now.time_since_epoch());
  return static_cast<std::uint64_t>(since_start) + random.below(wall_skew_ms);
}

/// Returns the earliest time at which a clock may show `wall_ms`.
/// @pre `wall_ms` is not below `wall_skew_ms`.
[[nodiscard]] inline time_point earliest_time_of(std::uint64_t wall_ms) {
  return time_point{std::chrono::milliseconds{wall_ms - wall_skew_ms}};
}

} // namespace troupe::lab
