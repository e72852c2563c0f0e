/// Marks nodes as drained, leaving or in maintenance, by changing the catalog entry "nodes". The
/// placer then moves replicas accordingly.
#pragma once

#include "actors/parts/rpc.hpp"
#include "cluster/model/member.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/shards/admin.pb.h"

#include <functional>
#include <string>
#include <vector>

namespace troupe::router {

struct order_change {
  std::string nodes; ///< See `cluster::members_called`. Empty: no single nodes.
  std::function<void(storage::node_order&, const cluster::member&)> of_node{};
  std::function<void(storage::node_orders&)> of_all{};
  bool needs_room = false; ///< Fail if replicas would have to stay where they are.
};

struct order_result {
  std::vector<std::string> nodes;        ///< Their names.
  storage::v1::PlanQuery::Reply plan;    ///< What the placer will do.
  std::vector<std::string> hindrances{}; ///< What this change prevents.
};

/// Computes the plan that `x` leads to, and then writes the entry. Fails as `members_called`, with
/// ec::wrong_state if there is no room, and as writes to the catalog do.
void order_nodes(
  const parts::rpc_context& in, const order_change& x,
  const parts::receiver<order_result>& done);

} // namespace troupe::router
