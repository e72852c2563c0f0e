/// The node module ("part") that speaks ZooKeeper's protocol, as a registry for Dubbo and Curator.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::zookeeper {

/// Returns the module's description (settings, actors, commands), from which a node starts it.
[[nodiscard]] parts::part zookeeper_part();

} // namespace troupe::zookeeper
