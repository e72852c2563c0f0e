/// The part (module) of a node that has the settings of all resource budgets.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::actors {

/// Describes the part. It also monitors the node's `port_budget`, if one is published.
[[nodiscard]] parts::part limits_part();

} // namespace troupe::actors
