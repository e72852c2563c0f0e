#include "actors/base/bytes.hpp"
#include "actors/parts/ask_admin_actor.hpp"
#include "actors/parts/node_values.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "monitor/health/catch_up_actor.hpp"
#include "monitor/health/data_check_actor.hpp"
#include "monitor/health/gauges_actor.hpp"
#include "monitor/health/health.pb.h"
#include "monitor/stats/parts.hpp"
#include "registry/registry_actor.hpp"
#include "router/backups/entries.hpp"
#include "router/data/data_router_actor.hpp"
#include "router/data/snapshot_cell.hpp"
#include "router/http/client_tls_config.hpp"
#include "storage/shards/admin.pb.h"

#include <chrono>
#include <set>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::monitor {

namespace {

// A master that takes longer is not reached.
constexpr auto master_deadline = duration{std::chrono::seconds{1}};

expected<actors::child_handle> start_gauges(parts::environment& in) {
  auto certificates = in.config_of<router::client_tls_config>().certificates;
  for (const auto& x : in.get<parts::certificate_files>().paths)
    certificates.push_back(x);
  const auto actor = in.spawn_blocking(
    make_gauges,
    gauges_environment{
      &in.context, in.get<storage::shards_actor>(), in.get<parts::data_path>().folder,
      std::move(certificates), in.locator});
  caf::anon_send(
    in.get<cluster::membership_actor>(),
    cluster::subscribe_members{caf::actor_cast<cluster::member_listener>(actor)});
  caf::anon_send(
    in.get<router::data_router_actor>(),
    router::subscribe_data{caf::actor_cast<router::data_listener>(actor)});
  return actors::child_handle{actor};
}

expected<actors::child_handle> start_data_check(parts::environment& in) {
  using health::v1::DataHealthQuery;
  const auto ask = masters_query{
    [names
     = in.names](data_check_actor::pointer self, duration deadline, const check_data& x) {
      parts::ask_admin(
        self, *names, DataHealthQuery{}, deadline,
        [x](const expected<DataHealthQuery::Reply>& y) {
          if (y)
            x.done(
              std::vector<std::uint32_t>{y->unreached().begin(), y->unreached().end()});
          else
            x.done(y.error());
        });
    }};
  const auto actor = in.engine->spawn(make_data_check, &in.context, ask);
  in.locator->put(actor);
  return actors::child_handle{actor};
}

std::vector<actors::child_spec> health_children(parts::environment& in) {
  if (in.loops == nullptr)
    return {};
  in.context.metrics
    ->make_gauge(
      "troupe_build_info", "Always 1. The label has the version of the program.",
      {{"version", in.get<parts::program>().version}})
    .set(1);
  return {
    {"gauges", [&in](auto&) { return start_gauges(in); }},
    {"data-check", [&in](auto&) { return start_data_check(in); }},
    catch_up_child(in)};
}

void check_masters(
  const parts::rpc_context& in, const parts::answer<health::v1::DataHealthQuery>& to) {
  using storage::v1::OwnShardsQuery;
  using shard_numbers = std::set<std::uint32_t>;
  const auto* data = in.get<const router::snapshot_cell*>();
  const auto map = data != nullptr ? data->read()->map : nullptr;
  if (!map || map->ranges().empty())
    return to.fail(fail(ec::wrong_state, "this node knows no shards yet"));
  const auto all = parts::gathering<shard_numbers>::make(1, [to](const shard_numbers& x) {
    auto reply = health::v1::DataHealthQuery::Reply{};
    reply.mutable_unreached()->Add(x.begin(), x.end());
    to(std::move(reply));
  });
  all->state.insert(storage::catalog_shard.value());
  for (const auto& range : map->ranges())
    all->state.insert(range.shard.value());
  auto masters = std::set<node_id>{};
  for (const auto& [shard, route] : map->shards())
    if (route.master)
      masters.insert(*route.master);
  for (const auto& node : masters) {
    ++all->missing;
    cluster::ask_peer<OwnShardsQuery>(
      in, node, {}, master_deadline, [all](const expected<OwnShardsQuery::Reply>& x) {
        if (x)
          for (const auto& replica : x->replicas())
            if (replica.announced())
              all->state.erase(replica.shard());
        all->one_less();
      });
  }
  all->one_less();
}

/// The masters of closed shards answer, but serve no client.
void check_restore_and_masters(
  const parts::rpc_context& in, const health::v1::DataHealthQuery&,
  const parts::answer<health::v1::DataHealthQuery>& to) {
  in.self
    ->request(
      in.get<registry::registry_actor>(), master_deadline,
      registry::lookup{registry::entry_kind::config, router::restore_entry_key})
    .then(
      [in, to](const std::vector<registry::view_entry>& entries) {
        for (const auto& x : entries)
          if (x.owner.is_catalog() && router::restore_under_way(as_text(x.value)))
            return to.fail(
              fail(ec::wrong_state, "the shards wait for the end of a restore"));
        check_masters(in, to);
      },
      [to](const error& why) { to.fail(why); });
}

} // namespace

parts::part health_part() {
  return {
    .name = "health",
    .stage = parts::part_stage::member,
    .needs = {"data", "registry", "shards"},
    .children = health_children,
    .rpcs = {parts::read_only(check_restore_and_masters)},
  };
}

} // namespace troupe::monitor
