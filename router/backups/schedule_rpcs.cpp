// Answers the rpcs about scheduled backups: those of people, and those of the coordinator.
#include "actors/parts/journal_note.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/coordinator_actor.hpp"
#include "router/backups/entries.hpp"
#include "router/backups/reasons.hpp"
#include "router/backups/rpcs.hpp"
#include "router/backups/run_wire.hpp"
#include "router/backups/same_settings.hpp"
#include "router/backups/uploader_actor.hpp"
#include "router/data/catalog_access.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

// A node that takes longer is not compared. If its settings are wrong, its uploads fail.
constexpr auto settings_deadline = duration{std::chrono::seconds{10}};

std::string own_node_name(const parts::rpc_context& in) {
  return in.get<cluster::stored_identity>().name.value();
}

/// Before the node has joined, the map is empty.
data_map_ptr data_map_of(const parts::rpc_context& in) {
  const auto* snapshots = in.get<const snapshot_cell*>();
  return snapshots != nullptr ? snapshots->read()->map
                              : std::make_shared<const data_map>();
}

error lacks_actors(const parts::rpc_context& in) {
  if (in.node->config_of<backup_config>().is_on())
    return parts::not_joined();
  return fail(
    ec::invalid_config,
    fmt::format(
      "{} has no backup.to; give all nodes the same [backup] settings",
      own_node_name(in)));
}

// -- for people

expected<v1::ScheduleQuery::Reply> schedule_reply(
  const parts::rpc_context& in, const std::string& of_schedule,
  const std::string& of_backup) {
  auto entry = v1::ScheduleEntry{};
  const auto state = schedule_of_entry(of_schedule);
  if (!state || !parts::parse(of_schedule, entry))
    return fail(ec::malformed, "the catalog's entry 'backup-schedule' is malformed");
  auto reply = v1::ScheduleQuery::Reply{};
  *reply.mutable_backups() = entry.backups();
  *reply.mutable_damaged() = entry.damaged();
  reply.set_last_ms(std::max(
    backup_of_entry(of_backup).time_ms,
    state->backups.empty() ? 0 : state->backups.front().time_ms));
  const auto& config = in.node->config_of<backup_config>();
  if (!config.is_on())
    return reply;
  reply.set_configured(true);
  reply.set_schedule(storable_text(config.schedule));
  reply.set_to(storable_text(config.to));
  reply.set_keep(config.keep);
  if (entry.has_running())
    *reply.mutable_running() = entry.running();
  if (entry.has_failure())
    *reply.mutable_failure() = entry.failure();
  reply.set_prune_failure(entry.prune_failure());
  const auto now = in.node->context.clock->wall_time();
  const auto plan = in.get<backup_plan>();
  auto planned = *state;
  if (of_schedule.empty())
    planned.since_ms = planned.served_ms = storage::to_wall_ms(now);
  const auto old = plan.old_from(planned);
  reply.set_is_old(old && now >= *old);
  if (state->running) { // It is expected to succeed.
    planned.served_ms = state->running->started_ms;
    planned.failure.reset();
  }
  if (const auto next = plan.next_run(planned, now))
    reply.set_next_ms(storage::to_wall_ms(std::max(*next, now)));
  return reply;
}

void list_own_backups(
  const parts::rpc_context& in, const v1::OwnScheduleQuery&,
  const parts::answer<v1::OwnScheduleQuery>& to) {
  const auto catalog = catalog_for_backups(in, in.deadline / 3);
  const auto read_schedule = [=](const storage::catalog_entry& last) {
    catalog.get(schedule_entry_key, [=](const expected<storage::catalog_entry>& x) {
      auto all = x ? schedule_reply(in, x->value, last.value) : x.error();
      if (!all)
        return to.fail(all.error());
      auto reply = v1::OwnScheduleQuery::Reply{};
      *reply.mutable_all() = std::move(*all);
      to(std::move(reply));
    });
  };
  catalog.get(backup_entry_key, or_fail(to, read_schedule));
}

/// A node without replicas needs no settings, so it shows those of the coordinator.
void list_backups(
  const parts::rpc_context& in, const v1::ScheduleQuery&,
  const parts::answer<v1::ScheduleQuery>& to) {
  using own_reply = expected<v1::OwnScheduleQuery::Reply>;
  const auto answer_alone = [in, to] {
    in.ask(to, v1::OwnScheduleQuery{}, [to](const auto& x) { to(x.all()); });
  };
  const auto master = data_map_of(in)->master_of(storage::catalog_shard);
  if (!master || in.node->config_of<backup_config>().is_on())
    return answer_alone();
  cluster::ask_peer<v1::OwnScheduleQuery>(
    in, *master, {}, in.deadline / 3, [answer_alone, to](const own_reply& x) {
      if (x)
        to(x->all());
      else
        answer_alone();
    });
}

template <class Query>
void request_own_backup(
  const parts::rpc_context& in, backup_request x, const parts::answer<Query>& to,
  const typename Query::Reply& reply) {
  const auto coordinator = in.get<backup_coordinator_actor>();
  if (!coordinator)
    return to.fail(lacks_actors(in));
  in.self->request(coordinator, in.deadline, std::move(x))
    .then([to, reply](caf::ok_atom) { to(reply); }, to.failed());
}

void start_own_backup(
  const parts::rpc_context& in, const v1::StartOwnBackup& x,
  const parts::answer<v1::StartOwnBackup>& to) {
  request_own_backup(in, {x.author()}, to, {});
}

void order_own_backup(
  const parts::rpc_context& in, const v1::OrderOwnBackup& x,
  const parts::answer<v1::OrderOwnBackup>& to) {
  auto reply = v1::OrderOwnBackup::Reply{};
  reply.set_timeout_ms(
    static_cast<std::uint64_t>(in.node->config_of<backup_config>().timeout.count()));
  request_own_backup(
    in, {x.order().author(), x.order().is_full(), x.order().keeps_all()}, to, reply);
}

/// `complete` gets the coordinator's reply, and that for `to`.
template <class Own, class Query, class Complete>
void ask_coordinator(
  const parts::rpc_context& in, const Own& own, const parts::answer<Query>& to,
  Complete complete) {
  const auto map = data_map_of(in);
  const auto master = map->master_of(storage::catalog_shard);
  if (!master || !map->nodes().contains(*master))
    return to.fail(fail(ec::unreachable, "the catalog has no master; try again"));
  cluster::ask_peer<Own>(
    in, *master, own, in.deadline,
    [to, complete, node = map->nodes().at(*master).name.value()](
      const expected<typename Own::Reply>& y) {
      if (!y && y.error() == ec::not_found)
        return to.fail(fail(
          ec::version_mismatch,
          fmt::format("the master of the catalog, {}, runs an earlier version", node)));
      if (!y)
        return to.fail(y.error());
      auto reply = typename Query::Reply{};
      reply.set_node(node);
      complete(*y, reply);
      to(std::move(reply));
    });
}

void start_backup_now(
  const parts::rpc_context& in, const v1::StartBackup& x,
  const parts::answer<v1::StartBackup>& to) {
  auto own = v1::StartOwnBackup{};
  own.set_author(parts::author_of(in, x.author()));
  ask_coordinator(in, own, to, [](const auto&, auto&) {});
}

void order_backup(
  const parts::rpc_context& in, const v1::OrderBackup& x,
  const parts::answer<v1::OrderBackup>& to) {
  auto own = v1::OrderOwnBackup{};
  *own.mutable_order() = x;
  own.mutable_order()->set_author(parts::author_of(in, x.author()));
  ask_coordinator(in, own, to, [](const auto& y, auto& reply) {
    reply.set_timeout_ms(y.timeout_ms());
  });
}

// -- for the coordinator

void check_own_settings(
  const parts::rpc_context& in, const v1::CheckOwnSettings& x,
  const parts::answer<v1::CheckOwnSettings>& to) {
  if (!in.node->config_of<backup_config>().is_on())
    return to({});
  if (!in.get<backup_uploader_actor>())
    return to.fail(parts::not_joined());
  in.request<backup_uploader_actor>(
    to, backup_run_began{x.run()}, [to](const own_backup_settings& y) {
      auto reply = v1::CheckOwnSettings::Reply{};
      reply.mutable_settings()->insert(y.settings.begin(), y.settings.end());
      reply.set_trouble(y.failure);
      to(std::move(reply));
    });
}

std::set<std::string> nodes_with_replicas(const data_map& map) {
  auto result = std::set<std::string>{};
  for (const auto& shard : map.shards())
    for (const auto& id : shard.second.replicas)
      if (const auto found = map.nodes().find(id); found != map.nodes().end())
        result.insert(found->second.name.value());
  return result;
}

told_settings settings_in(const expected<v1::CheckOwnSettings::Reply>& x) {
  if (!x)
    return actors::ours(x.error());
  if (!x->trouble().empty())
    return fail(ec::invalid_config, x->trouble());
  return std::map<std::string, std::string>{x->settings().begin(), x->settings().end()};
}

void compare_nodes(
  const parts::rpc_context& in, std::uint64_t run,
  const parts::answer<v1::CheckCluster>& to) {
  auto query = v1::CheckOwnSettings{};
  query.set_run(run);
  const auto own = own_node_name(in);
  const auto told = std::make_shared<std::map<std::string, told_settings>>();
  cluster::ask_all<v1::CheckOwnSettings>(
    in, query, settings_deadline,
    [told, own, wanted = nodes_with_replicas(*data_map_of(in))](
      const std::string& node, const expected<v1::CheckOwnSettings::Reply>& x) {
      if (node == own || wanted.contains(node))
        told->emplace(node, settings_in(x));
    },
    [told, own, to](const error& failure) {
      if (auto why = failure ? failure : compare_settings(own, *told))
        to.fail(why);
      else
        to({});
    });
}

void check_cluster_for_backup(
  const parts::rpc_context& in, const v1::CheckCluster& x,
  const parts::answer<v1::CheckCluster>& to) {
  const auto check = [in, run = x.run(), to](const storage::catalog_entry& entry) {
    if (restore_under_way(entry.value))
      return to.fail(fail(ec::in_use, "a restore to this cluster has not ended"));
    compare_nodes(in, run, to);
  };
  catalog_for_backups(in, in.deadline / 3).get(restore_entry_key, or_fail(to, check));
}

void upload_own_copies(
  const parts::rpc_context& in, const v1::UploadOwnCopies& x,
  const parts::answer<v1::UploadOwnCopies>& to) {
  if (!in.get<backup_uploader_actor>())
    return to.fail(lacks_actors(in));
  in.request<backup_uploader_actor>(to, order_of(x), [to](const upload_report& y) {
    auto reply = v1::UploadOwnCopies::Reply{};
    reply.set_has_ended(y.has_ended);
    for (const auto& shard : y.stored)
      reply.add_stored(shard);
    reply.set_failure(y.failure);
    reply.set_needs_new_cut(y.needs_new_cut);
    to(std::move(reply));
  });
}

} // namespace

std::vector<parts::rpc> schedule_rpcs() {
  return {
    parts::read_only(list_backups),
    parts::read_only(list_own_backups),
    parts::answering(start_backup_now),
    parts::answering(order_backup),
    parts::among_nodes(parts::answering(order_own_backup)),
    parts::among_nodes(parts::answering(start_own_backup)),
    parts::among_nodes(parts::answering(check_cluster_for_backup)),
    parts::among_nodes(parts::answering(check_own_settings)),
    parts::among_nodes(parts::answering(upload_own_copies))};
}

} // namespace troupe::router
