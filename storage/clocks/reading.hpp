/// The two clocks of a machine at one moment.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>

namespace troupe::clocks {

struct reading {
  time_point now;
  wall_point wall;

  /// The wall time minus the monotonic time. It is constant while nobody sets the clock.
  [[nodiscard]] duration skew() const {
    return wall.time_since_epoch() - now.time_since_epoch();
  }
};

/// A smaller change of the skew is followed without a comparison.
inline constexpr auto jump_min = duration{std::chrono::milliseconds{500}};

} // namespace troupe::clocks
