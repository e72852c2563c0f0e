/// The part of a node that this folder describes.
#pragma once

#include "actors/parts/part.hpp"

#include <vector>

namespace troupe::zookeeper {

/// A registry for Dubbo and Curator that speaks ZooKeeper's protocol.
[[nodiscard]] parts::part zookeeper_part();

/// What that part offers to the shell.
[[nodiscard]] std::vector<parts::rpc> tree_rpcs();
[[nodiscard]] parts::command tree_command();

} // namespace troupe::zookeeper
