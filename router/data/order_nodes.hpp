/// Stores operators' *orders* (instructions) that mark nodes as drained, leaving or in maintenance,
/// in the entry "nodes" of the catalog, the cluster's configuration store. The placer, which
/// assigns replicas to nodes, then moves replicas accordingly.
#pragma once

#include "actors/parts/rpc.hpp"
#include "cluster/model/member.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/shards/admin.pb.h"

#include <functional>
#include <string>
#include <vector>

namespace troupe::router {

/// An edit: `of_node` changes the order of each selected node, then `of_all` (if set) all orders.
struct order_change {
  std::string nodes; ///< Selects nodes (`cluster::members_called`). Empty: none.
  std::function<void(storage::node_order&, const cluster::member&)> of_node{};
  std::function<void(storage::node_orders&)> of_all{};
  bool needs_room = false; ///< Fail if replicas would have to stay where they are.
};

struct order_result {
  std::vector<std::string> nodes;        ///< The names of the selected nodes.
  storage::v1::PlanQuery::Reply plan;    ///< What the placer will do.
  std::vector<std::string> hindrances{}; ///< New obstacles to placing replicas.
};

/// Computes the plan that `x` leads to, and then stores the orders. Fails for unknown or ambiguous
/// nodes, with ec::wrong_state if `needs_room` meets a hindrance, and if the catalog write fails.
void order_nodes(
  const parts::rpc_context& in, const order_change& x,
  const parts::receiver<order_result>& done);

} // namespace troupe::router
