/// Extends a node's tree of supervised actors for display to operators. Adds its shard replicas and
/// its links (connections to other nodes), which are not supervised actors.
#pragma once

#include "actors/engine/messages.hpp"
#include "cluster/membership/messages.hpp"
#include "storage/replica/status.hpp"

#include <vector>

namespace troupe::apps {

/// Names of the children of the root below which replicas and links are added.
inline constexpr auto shards_child = "shards";
inline constexpr auto links_child = "links";

/// Returns `root` with additional nodes: each replica below the child `shards`, ordered by shard
/// and with its role as state, and each link to a node, `up` or `down`, below `links`.
[[nodiscard]] actors::tree_node grow_tree(
  actors::tree_node root, std::vector<storage::replica_status> replicas,
  const std::vector<cluster::link_summary>& links);

} // namespace troupe::apps
