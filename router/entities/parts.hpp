/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Delivers the messages that entities have stored. Publishes `courier_actor`.
[[nodiscard]] parts::part entities_part();

} // namespace troupe::router
