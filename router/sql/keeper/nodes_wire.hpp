/// The keeper's rpc to all nodes.
#pragma once

#include "actors/parts/rpc.hpp"
#include "router/sql/keeper/world.hpp"

#include <string>
#include <vector>

namespace troupe::sql {

/// For the admin actor of the keeper's own node.
[[nodiscard]] parts::admin_request nodes_request(duration deadline, const id_wish& ids);

/// Reads the reply to it. Throws ec::malformed.
[[nodiscard]] std::vector<node_state> read_nodes(const std::string& reply);

[[nodiscard]] std::vector<parts::rpc> node_rpcs();

} // namespace troupe::sql
