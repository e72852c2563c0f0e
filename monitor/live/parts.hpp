/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::monitor {

/// Records the requests of each second, and shows those of the whole cluster.
[[nodiscard]] parts::part live_part();

} // namespace troupe::monitor
