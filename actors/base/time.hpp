/// Time types. A `time_point` is a reading of one node's monotonic clock.
///
/// Cores (logic classes without I/O) receive a `time_point` with each event and never read a clock.
/// Actors read the node's clock (`actors/engine/node_clock.hpp`): CLOCK_BOOTTIME in production,
/// virtual time in simulation. Never compare time points of different nodes.
#pragma once

#include <chrono>
#include <cstdint>

namespace troupe {

/// The clock type of `time_point`. It has no `now()`, so that cores cannot read a clock.
struct node_time {
  using duration = std::chrono::nanoseconds;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<node_time, duration>;
  static constexpr bool is_steady = true;
};

using duration = node_time::duration;
using time_point = node_time::time_point;

/// The longest duration accepted as input: 100 years. Adding it twice to a time cannot overflow.
inline constexpr auto duration_max = duration{std::chrono::days{36'500}};

/// The clock type of `wall_point`: Unix time, which is UTC without leap seconds.
struct wall_base {
  using duration = troupe::duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<wall_base, duration>;
  static constexpr bool is_steady = false;
};

/// Wall-clock time, for timestamps and expiry dates. It can jump, so never use it for
/// time-outs or to order events.
using wall_point = wall_base::time_point;

[[nodiscard]] constexpr double to_seconds(duration x) {
  return std::chrono::duration<double>{x}.count();
}

/// Rounds towards zero.
[[nodiscard]] constexpr std::int64_t to_milliseconds(duration x) {
  return x / std::chrono::milliseconds{1};
}

} // namespace troupe
