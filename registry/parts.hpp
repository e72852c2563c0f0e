/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::registry {

/// What each node offers. Needs `cluster::stored_identity` in the locator; publishes
/// `registry_actor`.
[[nodiscard]] parts::part registry_part();

} // namespace troupe::registry
