/// The rpcs by which the coordinator of sharded SQL databases polls all nodes: which version of the
/// sharding map their proxies follow, and whether clients use a paused schema or a given row id.
#pragma once

#include "actors/parts/rpc.hpp"
#include "router/sql/keeper/world.hpp"

#include <string>
#include <vector>

namespace troupe::sql {

/// Builds the request that makes the coordinator's own admin actor poll all nodes.
[[nodiscard]] parts::admin_request
nodes_request(duration deadline, const id_request& ids);

/// Reads the reply to `nodes_request`. Throws ec::malformed.
[[nodiscard]] std::vector<node_state> read_nodes(const std::string& reply);

/// Returns the two rpc handlers: one polls all nodes, and the other answers for this node.
[[nodiscard]] std::vector<parts::rpc> node_rpcs();

} // namespace troupe::sql
