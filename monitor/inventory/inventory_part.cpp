#include "cluster/link/handshake.hpp"
#include "cluster/membership/admin.pb.h"
#include "cluster/membership/ask_peer_actor.hpp"
#include "cluster/model/member_meta.hpp"
#include "monitor/inventory/parts.hpp"
#include "router/data/board.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>

namespace troupe::monitor {

namespace {

using cluster::v1::MemberFactsQuery;
using cluster::v1::OwnFactsQuery;

// People use `members` most when a node hangs, and must not wait for that node.
constexpr auto facts_deadline = duration{std::chrono::milliseconds{300}};

// The master of the catalog asks more nodes than these, because it has links to all anyway.
// Otherwise each node that is asked would open a link to every other one.
constexpr auto direct_nodes_max = 16;

OwnFactsQuery::Reply own_facts(const parts::environment& in, const std::string& commit) {
  auto result = OwnFactsQuery::Reply{};
  result.set_id(to_string(in.board->get<cluster::stored_identity>().id));
  result.set_version(in.board->get<parts::program>().version);
  result.set_commit(commit);
  // From the metrics, because asking a disk that hangs would stop the loop.
  auto levels = std::map<std::string, std::uint64_t>{};
  for (const auto& family : in.context.metrics->snapshot())
    if (family.name.starts_with("troupe_limits_disk_") && !family.samples.empty())
      if (const auto* value = std::get_if<double>(&family.samples.front().value))
        levels[family.name] = static_cast<std::uint64_t>(*value);
  if (const auto bytes = levels["troupe_limits_disk_bytes"]; bytes > 0) {
    result.set_disk_bytes(bytes);
    result.set_disk_free_bytes(levels["troupe_limits_disk_free_bytes"]);
  }
  return result;
}

std::optional<node_id> master_of_catalog(const parts::board& board) {
  const auto* data = board.get<const router::data_board*>();
  const auto map = data != nullptr ? data->read()->map : nullptr;
  return map ? map->master_of(storage::catalog_shard) : std::nullopt;
}

void ask_for_facts(
  const parts::asked& in, const MemberFactsQuery& x,
  const parts::answer<MemberFactsQuery>& to) {
  const auto all = parts::gathering<MemberFactsQuery::Reply>::make(
    1, [to](MemberFactsQuery::Reply& reply) { to(std::move(reply)); });
  for (const auto& text : std::set<std::string>{x.ids().begin(), x.ids().end()}) {
    auto id = uuid{};
    if (!parse(text, id))
      continue;
    ++all->missing;
    cluster::ask_peer<OwnFactsQuery>(
      in, node_id{id}, {}, facts_deadline, [all](expected<OwnFactsQuery::Reply> facts) {
        if (facts)
          *all->state.add_nodes() = std::move(*facts);
        all->one_less();
      });
  }
  all->one_less();
}

void gather_facts(
  const parts::asked& in, const MemberFactsQuery& x,
  const parts::answer<MemberFactsQuery>& to) {
  const auto master = master_of_catalog(*in.node->board);
  if (x.is_relayed() || x.ids_size() <= direct_nodes_max || !master)
    return ask_for_facts(in, x, to);
  auto relayed = x;
  relayed.set_is_relayed(true);
  cluster::ask_peer<MemberFactsQuery>(
    in, *master, relayed, 2 * facts_deadline,
    [in, x, to](expected<MemberFactsQuery::Reply> y) {
      if (y)
        to(std::move(*y));
      else if (y.error() == ec::not_found) // The master runs an earlier version.
        ask_for_facts(in, x, to);
      else
        to.fail(y.error());
    });
}

/// Prometheus knows a node only by its address. This gives dashboards its name.
void show_node_info(parts::environment& in) {
  if (in.loops == nullptr)
    return;
  const auto self = in.board->get<cluster::member>();
  in.context.metrics
    ->make_gauge(
      "troupe_node_info", "Always 1. The labels say which node this is.",
      {{"node", self.node.name.value()},
       {"zone", cluster::decode_member_meta(self.meta).zone},
       {"cluster_name", in.board->get<cluster::local_identity>().cluster_name}})
    .set(1);
}

} // namespace

parts::part inventory_part(const std::string& commit) {
  const auto tell_facts
    = [commit](
        const parts::asked& in, const OwnFactsQuery&,
        const parts::answer<OwnFactsQuery>& to) { to(own_facts(*in.node, commit)); };
  return {
    .name = "inventory",
    .prepare = show_node_info,
    .questions
    = {parts::seeing(parts::answering(gather_facts)), parts::seeing(parts::answering<OwnFactsQuery>(tell_facts))},
  };
}

} // namespace troupe::monitor
