/// The node module (*part*) for entities: persistent actors, whose state is stored in the shards.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Delivers entities' stored messages and lists entities. Offers `dispatcher_actor` to other parts.
[[nodiscard]] parts::part entities_part();

} // namespace troupe::router
