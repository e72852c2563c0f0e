/// The commands `drain`, `maint` and `rebalance`.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Growing, shrinking and repairing the cluster: which nodes may hold replicas.
[[nodiscard]] parts::part operations_part();

} // namespace troupe::router
