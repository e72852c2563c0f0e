/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::monitor {

/// Shows the calls of services on a node.
[[nodiscard]] parts::part traffic_part();

} // namespace troupe::monitor
