#include "actors/engine/asio_loop.hpp"
#include "actors/parts/ask_admin_actor.hpp"
#include "actors/parts/node_values.hpp"
#include "actors/parts/parts.pb.h"
#include "cluster/link/handshake.hpp"
#include "cluster/membership/admin.pb.h"
#include "cluster/membership/ask_peer_actor.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "monitor/alerts/alert_rules.hpp"
#include "monitor/alerts/alerts.pb.h"
#include "monitor/alerts/alerts_actor.hpp"
#include "monitor/stats/admin.pb.h"
#include "monitor/stats/parts.hpp"
#include "registry/entries.hpp"
#include "router/data/data_router_actor.hpp"
#include "router/data/snapshot_cell.hpp"
#include "router/redis/port/port_config.hpp"
#include "storage/shards/admin.pb.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;
using namespace alerts::v1;

// A node that takes longer is left out.
constexpr auto peer_deadline = duration{1s};

using alerts_pointer = alerts_environment::pointer;

/// Lets the node ask all others: see `check_cluster`.
void ask_for_conditions(
  alerts_pointer self, const actors::directory& names, duration deadline,
  const parts::receiver<std::vector<finding>>& done) {
  parts::ask_admin(
    self, names, CheckCluster{}, deadline,
    [done](const expected<CheckCluster::Reply>& x) {
      if (!x)
        return done(x.error());
      auto result = std::vector<finding>{};
      for (const auto& each : x->findings())
        result.push_back(from_wire(each));
      done(std::move(result));
    });
}

void ask_for_epoch(
  alerts_pointer self, const actors::directory& names, duration deadline,
  const parts::receiver<std::uint64_t>& done) {
  using storage::v1::ShardsQuery;
  parts::ask_admin(
    self, names, ShardsQuery{}, deadline, [done](const expected<ShardsQuery::Reply>& x) {
      if (!x)
        return done(x.error());
      const auto is_orphan = !x->shards().empty() && !x->shards(0).has_master();
      done(is_orphan ? x->shards(0).epoch() : std::uint64_t{0});
    });
}

void ask_for_check(
  alerts_pointer self, const actors::directory& names, const node_id& master) {
  auto query = PromptCheck{};
  query.set_master(cluster::uuid_to_wire(master.value()));
  // If this fails, the master checks a few seconds later.
  parts::ask_admin(
    self, names, query, 2 * peer_deadline, [](const expected<PromptCheck::Reply>&) {});
}

expected<actors::child_handle> start_alerts(parts::environment& in) {
  const auto& locator = *in.locator;
  const auto identity = locator.get<cluster::local_identity>();
  const auto actor = in.engine->spawn(
    make_alerts,
    alerts_environment{
      &in.context,
      [names = in.names](
        alerts_pointer self, duration deadline,
        const parts::receiver<std::vector<finding>>& done) {
        ask_for_conditions(self, *names, deadline, done);
      },
      [names = in.names](
        alerts_pointer self, duration deadline,
        const parts::receiver<std::uint64_t>& done) {
        ask_for_epoch(self, *names, deadline, done);
      },
      [names = in.names](alerts_pointer self, const node_id& master) {
        ask_for_check(self, *names, master);
      },
      parts::alerts_of(*in.locator), identity.self.id, identity.self.name.value(),
      identity.cluster_name, locator.get<router::data_client_actor>(),
      locator.get<journal_actor>(), in.config_of<alerts_config>(),
      in.loops != nullptr ? &in.loops->of_node().sockets() : nullptr,
      locator.get<webhook_target>()});
  in.locator->put(std::make_shared<replica_progress>()); // Only the admin actor uses it.
  in.locator->put(actor);
  caf::anon_send(
    locator.get<cluster::membership_actor>(),
    cluster::subscribe_members{caf::actor_cast<cluster::member_listener>(actor)});
  caf::anon_send(
    locator.get<router::data_router_actor>(),
    router::subscribe_data{caf::actor_cast<router::data_listener>(actor)});
  caf::anon_send(
    locator.get<registry::registry_actor>(),
    registry::subscribe_entries{
      {registry::entry_kind::config, std::string{registry::down_servers_name}},
      caf::actor_cast<registry::registry_listener>(actor)});
  return actors::child_handle{actor};
}

/// Before the loops run, because it waits for the disk.
void prepare_webhook(parts::environment& in) {
  if (in.loops == nullptr)
    return;
  auto target = load_webhook_target(in.config_of<alerts_config>());
  if (target)
    in.locator->put(std::move(*target));
  else // The file has changed since `check_webhook_files`.
    in.context.log.error(
      "no alert is posted until the node starts again", "why", target.error());
}

error check_webhook_files(const config_set& config) {
  const auto target = load_webhook_target(config.of<alerts_config>());
  return target ? error{} : target.error();
}

std::vector<actors::child_spec> alerts_children(parts::environment& in) {
  return {{"alerts", [&in](auto&) { return start_alerts(in); }}};
}

// -- what a node knows of itself

void add_traffic(const v1::StatsQuery::Reply& x, NodeFactsQuery::Reply& out) {
  constexpr auto prefix = std::string_view{"troupe_router_caller_"};
  constexpr auto label = std::string_view{"service="};
  auto all = std::map<std::string, ServiceTraffic>{};
  for (const auto& row : x.rows()) {
    const auto name = std::string_view{row.name()};
    const auto labels = std::string_view{row.labels()};
    const auto at = labels.find(label);
    if (!name.starts_with(prefix) || at == std::string_view::npos)
      continue;
    const auto service = labels.substr(at + label.size());
    auto& to = all[std::string{service.substr(0, service.find(','))}];
    const auto what = name.substr(prefix.size());
    const auto count = static_cast<std::uint64_t>(row.value());
    if (what == "calls_total" || what == "refusals_total")
      to.set_calls(to.calls() + count);
    // An error of the app's own, such as "sold out", is an answer.
    if (
      what == "errors_total" && labels.find("code=app_failed") == std::string_view::npos)
      to.set_failures(to.failures() + count);
  }
  for (auto& [service, x_of] : all) {
    x_of.set_service(service);
    *out.add_traffic() = std::move(x_of);
  }
}

void add_databases(
  const parts::database_health_source& list, NodeFactsQuery::Reply& out) {
  for (const auto& x : list()) {
    auto& to = *out.add_databases();
    to.set_server(x.server);
    to.set_state(x.state);
    to.set_group(x.group);
  }
}

void list_failing_jobs(
  const parts::rpc_context& in, const FailingJobsQuery&,
  const parts::answer<FailingJobsQuery>& to) {
  using parts::v1::JobFailuresQuery;
  in.ask(JobFailuresQuery{}, [to](const expected<JobFailuresQuery::Reply>& x) {
    if (!x)
      return to.fail(x.error());
    auto reply = FailingJobsQuery::Reply{};
    reply.set_count(x->count());
    for (const auto& job : x->jobs()) {
      auto& row = *reply.add_jobs();
      row.set_name(job.name());
      row.set_why(job.why());
    }
    to(std::move(reply));
  });
}

/// Replicas keep links to each other open, so one that is down has failed.
void add_unreachable_peers(
  const router::data_snapshot& data, const std::vector<cluster::link_summary>& links,
  NodeFactsQuery::Reply& out) {
  auto peers = std::set<node_id>{};
  for (const auto& [shard, route] : data.map->shards())
    if (std::ranges::count(route.replicas, data.self) > 0)
      peers.insert(route.replicas.begin(), route.replicas.end());
  peers.erase(data.self);
  for (const auto& x : links)
    if (x.up)
      peers.erase(x.peer.id);
  for (const auto& [id, node] : data.map->nodes())
    if (node.present && peers.contains(id))
      out.add_unreachable_peers(node.name.value());
}

using node_gathering = std::shared_ptr<parts::gathering<NodeFactsQuery::Reply>>;

void ask_own_actors(const parts::rpc_context& in, const node_gathering& all) {
  const auto& locator = *in.node->locator;
  const auto actor = locator.get<alerts_actor>();
  if (!actor) // The node has not joined yet.
    return;
  const auto omitted = [all](const error&) { all->one_less(); };
  all->missing += 2;
  in.self->request(actor, in.deadline, list_reports{})
    .then(
      [all](const report_list& x) {
        for (const auto& each : x.troubles)
          to_wire(each, *all->state.add_troubles());
        all->one_less();
      },
      omitted);
  in.self
    ->request(
      locator.get<cluster::links_actor>(), in.deadline, cluster::atom::list_links_v)
    .then(
      [all, data = locator.get<const router::snapshot_cell*>()](
        const std::vector<cluster::link_summary>& x) {
        add_unreachable_peers(*data->read(), x, all->state);
        all->one_less();
      },
      omitted);
}

/// Takes disk and certificates from the metrics. Reading them here would stop the node's loop
/// when the disk hangs.
void add_measured(const actors::actor_context& context, NodeFactsQuery::Reply& out) {
  const auto now = std::chrono::floor<std::chrono::seconds>(
    context.clock->wall_time().time_since_epoch());
  for (const auto& family : context.metrics->snapshot())
    for (const auto& sample : family.samples) {
      const auto* value = std::get_if<double>(&sample.value);
      if (value == nullptr)
        continue;
      if (family.name == "troupe_limits_disk_bytes") {
        out.set_disk_bytes(static_cast<std::uint64_t>(*value));
      } else if (family.name == "troupe_limits_disk_free_bytes") {
        out.set_disk_free_bytes(static_cast<std::uint64_t>(*value));
      } else if (family.name == certificate_end_metric) {
        auto& row = *out.add_certificates();
        row.set_file(sample.labels.at("file"));
        row.set_seconds(static_cast<std::int64_t>(*value) - now.count());
      }
    }
}

void check_node(
  const parts::rpc_context& in, const NodeFactsQuery&,
  const parts::answer<NodeFactsQuery>& to) {
  auto reply = NodeFactsQuery::Reply{};
  if (in.node->loops != nullptr) // Simulated nodes have neither disk nor certificates.
    add_measured(in.node->context, reply);
  if (const auto list = in.get<parts::database_health_source>())
    add_databases(list, reply);
  const auto all = parts::gathering<NodeFactsQuery::Reply>::make(
    2, [to](NodeFactsQuery::Reply& x) { to(std::move(x)); });
  all->state = std::move(reply);
  ask_own_actors(in, all);
  auto traffic = v1::StatsQuery{};
  traffic.set_minutes(1);
  in.ask(traffic, [all](const expected<v1::StatsQuery::Reply>& x) {
    if (x)
      add_traffic(*x, all->state);
    all->one_less();
  });
  in.ask(FailingJobsQuery{}, [all](expected<FailingJobsQuery::Reply> x) {
    if (x)
      all->state.mutable_failing_jobs()->Swap(&*x);
    all->one_less();
  });
}

// -- what all nodes know

node_info info_of(const std::string& name, const NodeFactsQuery::Reply& x) {
  auto result = node_info{name, {}, {}, {}, {}};
  for (const auto& each : x.traffic())
    result.traffic.push_back({each.service(), each.calls(), each.failures()});
  if (x.has_disk_bytes())
    result.disk = disk_info{x.disk_bytes(), x.disk_free_bytes()};
  for (const auto& each : x.certificates())
    result.certificates.push_back({each.file(), std::chrono::seconds{each.seconds()}});
  result.failing_jobs.count = x.failing_jobs().count();
  for (const auto& each : x.failing_jobs().jobs())
    result.failing_jobs.reasons.emplace(each.name(), each.why());
  for (const auto& each : x.databases())
    result.databases.push_back({each.server(), each.state(), each.group()});
  for (const auto& each : x.troubles())
    result.troubles.push_back(from_wire(each));
  result.unreachable_peers = {x.unreachable_peers().begin(), x.unreachable_peers().end()};
  return result;
}

/// A busy node that has not answered may be the master. If it hangs, it is soon dead.
bool may_have_master(const storage::v1::ShardRow& x) {
  return x.has_master() || std::ranges::any_of(x.replicas(), [](const auto& replica) {
           return replica.state() == "alive" && replica.role() == "unknown";
         });
}

/// The dead nodes. A node that lost its disk and has come back with its name is not one.
std::vector<std::string> dead_of(const cluster::v1::MembersQuery::Reply& x) {
  auto dead = std::set<std::string>{};
  for (const auto& row : x.members())
    if (row.state() == "dead")
      dead.insert(row.name());
  for (const auto& row : x.members())
    if (row.state() == "alive" || row.state() == "suspect")
      dead.erase(row.name());
  return {dead.begin(), dead.end()};
}

struct check_progress {
  cluster_info info;
  error failure;
};

void check_cluster(
  const parts::rpc_context& in, const CheckCluster&,
  const parts::answer<CheckCluster>& to) {
  const auto all = parts::gathering<check_progress>::make(
    3, [to, config = in.node->config_of<alerts_config>()](const check_progress& x) {
      if (x.failure) // Without the whole picture, alerts would seem to have ended.
        return to.fail(x.failure);
      auto reply = CheckCluster::Reply{};
      for (const auto& each : find_conditions(x.info, config))
        to_wire(each, *reply.add_findings());
      to(std::move(reply));
    });
  all->state.info.read_lag_max
    = in.node->config_of<router::redis::resp_port_config>().read_lag_max;
  const auto take = [all](auto add) {
    return [all, add](const auto& x) {
      if (x)
        add(all->state.info, *x);
      else
        all->state.failure = x.error();
      all->one_less();
    };
  };
  const auto progress = in.get<std::shared_ptr<replica_progress>>();
  in.ask(storage::v1::ShardsQuery{}, take([progress](cluster_info& info, const auto& x) {
           for (const auto& row : x.shards()) {
             info.shards.push_back(monitor::info_of(row));
             info.shards.back().has_master = may_have_master(row);
           }
           if (progress)
             progress->mark(info.shards);
         }));
  in.ask(cluster::v1::MembersQuery{}, take([](cluster_info& info, const auto& x) {
           info.dead_nodes = dead_of(x);
         }));
  cluster::ask_all<NodeFactsQuery>(
    in, {}, peer_deadline,
    [all](const std::string& node, const expected<NodeFactsQuery::Reply>& x) {
      if (x)
        all->state.info.nodes.push_back(info_of(node, *x));
    },
    [all](const error& why) {
      if (why)
        all->state.failure = why;
      all->one_less();
    });
}

void prompt(
  const parts::rpc_context& in, const PromptCheck& x,
  const parts::answer<PromptCheck>& to) {
  if (auto master = node_id{};
      !x.master().empty() && cluster::uuid_from_wire(x.master(), master))
    return cluster::ask_peer<PromptCheck>(
      in, master, {}, peer_deadline,
      [to](const expected<PromptCheck::Reply>&) { to({}); });
  if (const auto actor = in.get<alerts_actor>())
    caf::anon_send(actor, check_soon{});
  to({});
}

} // namespace

parts::part alerts_part() {
  auto result = parts::part{
    .name = "alerts",
    .stage = parts::part_stage::member,
    .needs = {"data", "journal"},
    .restarts_with = {"journal"},
    .config = {schema_of<alerts_config>()},
    .prepare = prepare_webhook,
    .children = alerts_children,
    .rpcs
    = {parts::read_only(check_cluster), parts::read_only(check_node), parts::read_only(list_failing_jobs), parts::read_only(prompt)},
    .check_files = check_webhook_files,
  };
  add_alerts_command(result);
  return result;
}

} // namespace troupe::monitor
