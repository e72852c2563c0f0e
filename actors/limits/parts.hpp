/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::actors {

/// Has the settings of all budgets. Watches the `port_budget*` in the locator, if there is one.
[[nodiscard]] parts::part limits_part();

} // namespace troupe::actors
