/// A machine's monotonic and wall clock at one moment, for detecting jumps of the wall clock.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>

namespace troupe::clocks {

struct reading {
  time_point now; ///< The monotonic time.
  wall_point wall;

  /// The wall time minus the monotonic time. It is constant while nobody sets the clock.
  [[nodiscard]] duration skew() const {
    return wall.time_since_epoch() - now.time_since_epoch();
  }
};

/// The smallest change of the skew that is a jump, which a node first checks with other nodes.
inline constexpr auto jump_min = duration{std::chrono::milliseconds{500}};

} // namespace troupe::clocks
