/// The part of a node that has the ZooKeeper port.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::zookeeper {

/// A registry for Dubbo and Curator that speaks ZooKeeper's protocol.
[[nodiscard]] parts::part zookeeper_part();

} // namespace troupe::zookeeper
