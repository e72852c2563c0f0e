/// Timers and jobs are due by the wall clock, and retry by the monotonic one.
#pragma once

#include "actors/base/time.hpp"

namespace troupe::router {

/// The time on the clocks of a node.
struct moment {
  time_point now; ///< Monotonic.
  wall_point wall;
};

} // namespace troupe::router
