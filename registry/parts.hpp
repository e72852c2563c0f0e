/// The service registry as a part (module) of a node.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::registry {

/// Tracks the services that each node offers. Needs `cluster::stored_identity` in the node's
/// service locator, and publishes `registry_actor` there.
[[nodiscard]] parts::part registry_part();

} // namespace troupe::registry
