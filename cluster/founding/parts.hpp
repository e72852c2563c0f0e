/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::cluster {

/// Agrees with the other founders on a new cluster. Needs `founding_config`,
/// `stored_identity` and `disk*` in the locator; publishes `founding_actor`.
[[nodiscard]] parts::part founding_part();

} // namespace troupe::cluster
