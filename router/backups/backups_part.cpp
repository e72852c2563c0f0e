#include "actors/parts/alerts.hpp"
#include "router/backups/backups_actor.hpp"
#include "router/backups/coordinator_actor.hpp"
#include "router/backups/parts.hpp"
#include "router/backups/rpcs.hpp"
#include "router/backups/store_work.hpp"
#include "router/backups/uploader_actor.hpp"
#include "router/backups/worker_actor.hpp"

#include <algorithm>
#include <iterator>
#include <vector>

namespace troupe::router {

namespace {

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
