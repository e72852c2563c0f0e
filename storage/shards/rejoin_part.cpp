// `shard rejoin`: an operator lets a former master give up the records that only it has.
#include "actors/base/config_value.hpp"
#include "cluster/membership/ask_member_actor.hpp"
#include "storage/model/shard_actions.hpp"
#include "storage/shards/admin.pb.h"
#include "storage/shards/shards_actor.hpp"

#include <string>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

namespace {

constexpr auto rejoin_usage = "shard rejoin SHARD NODE";

void answer_rejoin(
  const parts::rpc_context& in, const v1::RejoinShard& x,
  const parts::answer<v1::RejoinShard>& to) {
  if (!x.node().empty()) {
    auto own = x;
    own.clear_node();
    cluster::ask_member(in, x.node(), own, to);
    return;
  }
  const auto replica = caf::actor_cast<replica_actor>(
    in.node->names->find(shard_name(shard_id{x.shard()})));
  if (!replica)
    return to.fail(fail(
      ec::not_found, "the node has no replica of shard " + std::to_string(x.shard())));
  in.self->request(replica, in.deadline, atom::rejoin_v)
    .then([to](caf::ok_atom) { to({}); }, to.failed());
}

expected<v1::RejoinShard> ask_rejoin(const parts::invocation& call) {
  const auto usage = std::string{"write '"} + rejoin_usage + "'";
  if (call.arguments.size() != 3)
    return fail(ec::invalid_argument, usage);
  const auto shard = read_number(call.arguments[1], shard_count_max);
  if (!shard)
    return fail(
      ec::invalid_argument, "'" + call.arguments[1] + "' is not a shard; " + usage);
  auto result = v1::RejoinShard{};
  result.set_shard(static_cast<std::uint32_t>(*shard));
  result.set_node(call.arguments[2]);
  return result;
}

parts::shown view_rejoin(const v1::RejoinShard::Reply&, const parts::invocation& call) {
  const auto text = call.arguments[2] + " gives up what only it has of shard "
                    + call.arguments[1]
                    + ", and rejoins; 'shard lost list' shows these records";
  return {parts::json_text(text), parts::one_line(text)};
}

} // namespace

shard_action rejoin_action() {
  return {"rejoin", rejoin_usage, parts::showing(ask_rejoin, view_rejoin)};
}

parts::rpc rejoin_query() { return parts::answering(answer_rejoin); }

} // namespace troupe::storage
