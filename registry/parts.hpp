/// Plugs service discovery into a node, as a *part*: a module with its settings, actors and rpcs.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::registry {

/// Returns the part that tracks which node offers which service. It reads this node's identity
/// (`cluster::stored_identity`) from the service locator, and publishes `registry_actor` there.
[[nodiscard]] parts::part registry_part();

} // namespace troupe::registry
