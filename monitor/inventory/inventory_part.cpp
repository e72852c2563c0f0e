#include "cluster/link/handshake.hpp"
#include "cluster/membership/admin.pb.h"
#include "cluster/membership/ask_peer_actor.hpp"
#include "cluster/model/member_meta.hpp"
#include "monitor/stats/parts.hpp"
#include "router/data/snapshot_cell.hpp"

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
constexpr auto info_deadline = duration{std::chrono::milliseconds{300}};

// The master of the catalog asks more nodes than these, because it has links to all anyway.
// Otherwise each node that is asked would open a link to every other one.
constexpr auto direct_nodes_max = 16;

OwnFactsQuery::Reply own_info(const parts::environment& in, const std::string& commit) {
  auto result = OwnFactsQuery::Reply{};
  result.set_id(to_string(in.get<cluster::stored_identity>().id));
  result.set_version(in.get<parts::program>().version);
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

std::optional<node_id> master_of_catalog(const parts::locator& locator) {
  const auto* data = locator.get<const router::snapshot_cell*>();
  const auto map = data != nullptr ? data->read()->map : nullptr;
  return map ? map->master_of(storage::catalog_shard) : std::nullopt;
}

void ask_for_info(
  const parts::rpc_context& in, const MemberFactsQuery& x,
  const parts::answer<MemberFactsQuery>& to) {
  const auto all = parts::gathering<MemberFactsQuery::Reply>::make(
    1, [to](MemberFactsQuery::Reply& reply) { to(std::move(reply)); });
  for (const auto& text : std::set<std::string>{x.ids().begin(), x.ids().end()}) {
    auto id = uuid{};
    if (!parse(text, id))
      continue;
    ++all->missing;
    cluster::ask_peer<OwnFactsQuery>(
      in, node_id{id}, {}, info_deadline, [all](expected<OwnFactsQuery::Reply> info) {
        if (info)
          *all->state.add_nodes() = std::move(*info);
        all->one_less();
      });
  }
  all->one_less();
}

void gather_info(
  const parts::rpc_context& in, const MemberFactsQuery& x,
  const parts::answer<MemberFactsQuery>& to) {
  const auto master = master_of_catalog(*in.node->locator);
  if (x.is_relayed() || x.ids_size() <= direct_nodes_max || !master)
    return ask_for_info(in, x, to);
  auto relayed = x;
  relayed.set_is_relayed(true);
  cluster::ask_peer<MemberFactsQuery>(
    in, *master, relayed, 2 * info_deadline,
    [in, x, to](expected<MemberFactsQuery::Reply> y) {
      if (y)
        to(std::move(*y));
      else if (y.error() == ec::not_found) // The master runs an earlier version.
        ask_for_info(in, x, to);
      else
        to.fail(y.error());
    });
}

/// Prometheus knows a node only by its address. This gives dashboards its name.
void show_node_info(parts::environment& in) {
  if (in.loops == nullptr)
    return;
  const auto self = in.get<cluster::member>();
  in.context.metrics
    ->make_gauge(
      "troupe_node_info", "Always 1. The labels say which node this is.",
      {{"node", self.node.name.value()},
       {"zone", cluster::decode_member_meta(self.meta).zone},
       {"cluster_name", in.get<cluster::local_identity>().cluster_name}})
    .set(1);
}

} // namespace

parts::part inventory_part(const std::string& commit) {
  const auto tell_info
    = [commit](
        const parts::rpc_context& in, const OwnFactsQuery&,
        const parts::answer<OwnFactsQuery>& to) { to(own_info(*in.node, commit)); };
  return {
    .name = "inventory",
    .prepare = show_node_info,
    .rpcs
    = {parts::read_only(gather_info), parts::for_viewers(parts::answering<OwnFactsQuery>(tell_info))},
  };
}

} // namespace troupe::monitor
