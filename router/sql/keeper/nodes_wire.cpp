#include "router/sql/keeper/nodes_wire.hpp"

#include "cluster/membership/ask_peer_actor.hpp"
#include "router/sql/keeper/keeper.pb.h"
#include "router/sql/port/keeper_wire.hpp"

#include <memory>
#include <utility>

namespace troupe::sql {

namespace {

using v1::SqlNodeQuery;
using v1::SqlNodesQuery;
using v1::SqlUsersQuery;

void answer_for_node(
  const parts::rpc_context& in, const SqlNodeQuery& query,
  const parts::answer<SqlNodeQuery>& to) {
  in.ask(query.port(), [to](const expected<SqlUsersQuery::Reply>& port) {
    if (!port && port.error() != ec::not_found)
      return to.fail(port.error());
    auto reply = SqlNodeQuery::Reply{};
    if (port)
      *reply.mutable_port() = *port;
    to(std::move(reply));
  });
}

void answer_for_nodes(
  const parts::rpc_context& in, const SqlNodesQuery& query,
  const parts::answer<SqlNodesQuery>& to) {
  const auto reply = std::make_shared<SqlNodesQuery::Reply>();
  cluster::ask_all<SqlNodeQuery>(
    in, query.each(), in.deadline,
    [reply](const std::string& name, const expected<SqlNodeQuery::Reply>& x) {
      auto& node = *reply->add_nodes();
      node.set_name(name);
      if (x) {
        *node.mutable_port() = x->port();
      } else {
        node.set_trouble(render(actors::ours(x.error())));
        node.set_is_old(x.error() == ec::not_found);
      }
    },
    [reply, to](const error& why) { return why ? to.fail(why) : to(std::move(*reply)); });
}

} // namespace

parts::admin_request nodes_request(duration deadline, const id_request& ids) {
  auto query = SqlNodesQuery{};
  *query.mutable_each()->mutable_port()->mutable_ids() = ids_to_wire(ids);
  return {
    parts::method_of(SqlNodesQuery::descriptor()), query.SerializeAsString(), deadline};
}

std::vector<node_state> read_nodes(const std::string& reply) {
  auto all = SqlNodesQuery::Reply{};
  if (!parts::parse(reply, all))
    fail_task(ec::malformed, "the reply does not parse");
  auto result = std::vector<node_state>{};
  for (const auto& x : all.nodes())
    result.push_back(
      {x.name(), x.trouble(), x.is_old(), x.port().has_port(), x.port().map_version(),
       x.port().users(), x.port().serves_all(), x.port().contests_ids()});
  return result;
}

std::vector<parts::rpc> node_rpcs() {
  return {
    parts::among_nodes(parts::answering(answer_for_node)),
    parts::among_nodes(parts::answering(answer_for_nodes))};
}

} // namespace troupe::sql
