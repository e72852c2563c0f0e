/// The part of a node that serves outside monitors.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::monitor {

/// Publishes `data_check_actor`. Simulated nodes, which have no HTTP port, get no actors.
[[nodiscard]] parts::part health_part();

} // namespace troupe::monitor
