#include "cluster/founding/identity_store.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/data/data_router_actor.hpp"
#include "router/data/parts.hpp"
#include "storage/shards/messages.hpp"

#include <chrono>
#include <cstdint>

namespace troupe::router {

namespace {

/// An old copy of the data directory can repeat an incarnation unnoticed. With the same numbers,
/// masters would answer its writes with the replies to earlier ones, and not execute them.
std::uint64_t first_session_at(wall_point now) {
  const auto count = now.time_since_epoch() / std::chrono::microseconds{1};
  return count > 0 ? static_cast<std::uint64_t>(count) : 1;
}

/// Objects that the actors share with the ports.
struct data_tools {
  explicit data_tools(const parts::environment& in)
      : sessions{
        in.get<cluster::stored_identity>().id,
        in.get<cluster::stored_identity>().incarnation,
        first_session_at(in.context.clock->wall_time())} {}

  void release() {
    snapshots.clear();
    for_router = {};
    for_clients = {};
  }

  snapshot_cell snapshots;
  session_table sessions;
  data_router_environment for_router;
  data_client_environment for_clients;
};

void prepare_data(parts::environment& in) {
  auto* tools = in.make<data_tools>(in);
  in.locator->put(tools);
  in.locator->put(&tools->sessions);
  in.locator->put(&tools->snapshots);
  in.locator->put(static_cast<const snapshot_cell*>(&tools->snapshots));
}

data_router_actor start_router(parts::environment& in) {
  auto* tools = in.get<data_tools*>();
  tools->for_router = {
    .context = &in.context,
    .self = in.get<cluster::stored_identity>().id,
    .links = in.get<cluster::links_actor>(),
    .membership = in.get<cluster::membership_actor>(),
    .registry = in.get<registry::registry_actor>(),
    .shards = in.get<storage::shards_actor>(),
    .snapshots = &tools->snapshots,
    .sessions = &tools->sessions,
    .config = {
      in.config_of<forwards_config>(),
      in.config_of<data_router_config>().closings_interval}};
  return in.engine->spawn(make_data_router, &tools->for_router);
}

data_client_actor start_client(parts::environment& in) {
  auto* tools = in.get<data_tools*>();
  tools->for_clients = {
    &in.context, in.get<data_router_actor>(), &tools->sessions,
    in.config_of<data_calls_config>()};
  in.locator->put(static_cast<const data_client_environment*>(&tools->for_clients));
  return in.engine->spawn(make_data_client, &tools->for_clients, in.random.fork());
}

std::vector<actors::child_spec> data_children(parts::environment& in) {
  return {
    in.child("data", [&in] { return start_router(in); }),
    in.child("data-client", [&in] { return start_client(in); })};
}

} // namespace

parts::part data_part() {
  return {
    .name = "data",
    .stage = parts::part_stage::member,
    .needs = {"shards"},
    .config
    = {schema_of<data_calls_config>(), schema_of<forwards_config>(), schema_of<data_router_config>()},
    .prepare = prepare_data,
    .children = data_children,
  };
}

} // namespace troupe::router
