#include "actors/base/iso_time.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/readable.hpp"
#include "router/backups/backup_plan.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/backups_actor.hpp"
#include "router/backups/coordinator_actor.hpp"
#include "router/backups/parts.hpp"
#include "router/backups/rpcs.hpp"
#include "router/backups/store_work.hpp"
#include "router/backups/uploader_actor.hpp"
#include "router/backups/worker_actor.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router {

namespace {

// The shell commands `backups` and `backup-now`.

using parts::tone;

/// Without milliseconds.
std::string backup_time_text(std::uint64_t time_ms) {
  const auto text = iso_time(wall_of_ms(time_ms));
  return text.substr(0, text.find('.')) + "Z";
}

std::vector<parts::table_cell> notes_on_schedule(const v1::ScheduleQuery::Reply& x) {
  auto result = std::vector<parts::table_cell>{};
  const auto add = [&](const std::string& text, tone meaning = tone::plain) {
    result.push_back({parts::printable(text), meaning});
  };
  if (x.configured())
    add(fmt::format(
      "Backups go to {}, {}; {} are kept.", x.to(),
      x.schedule().empty() ? "without a schedule" : "by '" + x.schedule() + "'",
      x.keep()));
  else
    add("The cluster makes no backups by itself: backup.to is not set.");
  if (x.last_ms() > (x.backups().empty() ? 0 : x.backups(0).time_ms()))
    add(
      fmt::format("'troupe backup' has made one at {}.", backup_time_text(x.last_ms())));
  if (x.has_running())
    add(fmt::format(
      "One is running since {}, coordinated by {}.",
      backup_time_text(x.running().started_ms()), x.running().node()));
  else if (x.next_ms() != 0)
    add(fmt::format("The next one is due at {}.", backup_time_text(x.next_ms())));
  if (x.has_failure())
    add(
      fmt::format(
        "Attempt {} has failed at {}: {}.", x.failure().count(),
        backup_time_text(x.failure().time_ms()), x.failure().why()),
      tone::bad);
  if (!x.prune_failure().empty())
    add(
      fmt::format("Old backups were not removed: {}.", x.prune_failure()), tone::warning);
  if (!x.damaged().empty())
    add(fmt::format("Damaged: {}.", fmt::join(x.damaged(), ", ")), tone::bad);
  if (x.is_old())
    add("A backup is overdue.", tone::warning);
  return result;
}

parts::shown view_backups(const v1::ScheduleQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table("no scheduled backups");
  for (const auto& row : x.backups()) {
    const auto seconds = static_cast<double>(row.duration_ms()) / 1'000;
    text.add(
      {{"BACKUP", parts::printable(row.id())},
       {"TIME", backup_time_text(row.time_ms())},
       {">SIZE", parts::readable_bytes(static_cast<double>(row.bytes()))},
       {">UPLOADED", parts::readable_bytes(static_cast<double>(row.uploaded_bytes()))},
       {">TOOK", row.duration_ms() == 0 ? "-" : parts::readable_seconds(seconds)}});
  }
  text.notes = notes_on_schedule(x);
  return {parts::to_json(x), std::move(text)};
}

expected<v1::StartBackup> ask_to_start_backup(const parts::invocation& call) {
  auto result = v1::StartBackup{};
  result.set_author(call.user);
  return result;
}

expected<v1::OrderBackup> ask_for_full_backup(const parts::invocation& call) {
  auto result = v1::OrderBackup{};
  result.set_author(call.user);
  result.set_is_full(true);
  return result;
}

template <class Reply>
parts::shown view_started_backup(const Reply& x, const parts::invocation&) {
  return {
    parts::to_json(x),
    {{{""}},
     {},
     fmt::format(
       "{} has begun a backup; 'backups' shows how it ends",
       parts::printable(x.node()))}};
}

/// Without the flag, it also works with a coordinator of an earlier version.
error run_backup_now(
  const parts::rpc_context& in, const parts::invocation& call,
  parts::receiver<parts::shown> done) {
  const auto run
    = call.has_flag("--full")
        ? parts::showing(ask_for_full_backup, view_started_backup<v1::OrderBackup::Reply>)
        : parts::showing(
          ask_to_start_backup, view_started_backup<v1::StartBackup::Reply>);
  return run(in, call, std::move(done));
}

std::vector<parts::command> schedule_commands() {
  return {
    {.name = "backups",
     .about = "list the scheduled backups, and show the state of the schedule",
     .details
     = "The list is that of the store at the end of the last backup. 'troupe backup "
       "list' reads the store itself.",
     .run = parts::showing<v1::ScheduleQuery>(view_backups)},
    {.name = "backup-now",
     .flags = {{"--full"}},
     .about = "start a backup to the place of the scheduled ones",
     .details
     = "It returns when the backup has begun. The backup counts for backup.keep, "
       "and is tried again if it fails. With --full, it uses no object of earlier backups.",
     .effect = parts::command_effect::cluster,
     .run = run_backup_now}};
}

/// The worker ends last, so the others have cancelled its work by then.
std::vector<actors::child_spec> schedule_children(parts::environment& in) {
  using started = expected<actors::child_handle>;
  const auto start_worker = [&in](caf::actor_system&) -> started {
    const auto worker = in.spawn_blocking(make_backup_worker, &in.context);
    in.locator->put(backup_worker{worker});
    return actors::child_handle{worker};
  };
  const auto start_coordinator = [&in](caf::actor_system& engine) -> started {
    auto plan = plan_of(in.config_of<backup_config>());
    if (!plan)
      return plan.error();
    in.locator->put(*plan);
    const auto coordinator = engine.spawn(make_backup_coordinator, &in, in.random.fork());
    in.locator->put(coordinator);
    return actors::child_handle{coordinator};
  };
  return {
    {"backup-worker", start_worker},
    in.child(
      "backup-uploader", [&in] { return in.engine->spawn(make_backup_uploader, &in); }),
    {"backup-coordinator", start_coordinator}};
}

std::vector<actors::child_spec> backups_children(parts::environment& in) {
  const auto start = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    return actors::child_handle{engine.spawn(
      make_backups, &in.context, in.get<registry::registry_actor>(),
      parts::alerts_of(*in.locator))};
  };
  const auto start_client
    = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    const auto client = engine.spawn(
      make_data_client, in.get<const data_client_environment*>(), in.random.fork());
    in.locator->put(restore_client{client});
    return actors::child_handle{client};
  };
  auto result = std::vector<actors::child_spec>{
    {"backups", start}, {"restore-client", start_client}};
  if (in.config_of<backup_config>().is_on())
    std::ranges::move(schedule_children(in), std::back_inserter(result));
  return result;
}

std::vector<parts::rpc> backups_rpcs() {
  auto result = cut_rpcs();
  std::ranges::move(restore_rpcs(), std::back_inserter(result));
  std::ranges::move(schedule_rpcs(), std::back_inserter(result));
  return result;
}

error check_files_of_backups(const config_set& all) {
  return check_backup_files(all.of<backup_config>());
}

} // namespace

parts::part backups_part() {
  return {
    .name = "backups",
    .stage = parts::part_stage::member,
    .needs = {"registry", "shards", "data"},
    .config = {schema_of<backup_config>()},
    .children = backups_children,
    .rpcs = backups_rpcs(),
    .commands = schedule_commands(),
    .check_files = check_files_of_backups};
}

} // namespace troupe::router
