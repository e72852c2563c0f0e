/// The part (module) of a node that owns the settings for its memory and disk limits.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::actors {

/// Returns the description from which a node starts the part. The part also monitors the file
/// descriptors and memory of client connections, if the node has a `port_budget` for them.
[[nodiscard]] parts::part limits_part();

} // namespace troupe::actors
