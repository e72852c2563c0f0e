/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::monitor {

/// The node's metrics: over time, for people, and on the HTTP port, which also reports
/// `parts::health`.
[[nodiscard]] parts::part monitor_part();

} // namespace troupe::monitor
