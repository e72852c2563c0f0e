#include "router/grpc/port/gateway_actor.hpp"
#include "router/grpc/port/grpc_config.hpp"
#include "router/grpc/port/parts.hpp"
#include "router/grpc/port/reflection_actor.hpp"

namespace troupe::router::grpc {

namespace {

std::vector<actors::child_spec> grpc_children(parts::environment& in) {
  if (in.loops == nullptr) // A simulated node has no HTTP port.
    return {};
  const auto gateway = [&in](worker workers::*which) {
    return [&in, which](caf::actor_system& engine) -> expected<actors::child_handle> {
      const auto actor = actors::spawn_at(
        which == &workers::json ? actors::home_for_app(in.loops) : nullptr, engine,
        make_grpc_gateway, in.get<const service_client_environment*>(),
        in.get<external_calls_actor>(), duration{in.config_of<config>().deadline},
        in.random.fork());
      auto all = in.get<workers>();
      all.*which = actor;
      in.locator->put(all);
      return actors::child_handle{actor};
    };
  };
  const auto reflection
    = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    auto all = in.get<workers>();
    all.reflection = actors::spawn_at(
      actors::home_for_app(in.loops), engine, make_grpc_reflection, &in.context,
      in.get<registry::registry_actor>(), in.get<external_calls_actor>());
    in.locator->put(all);
    return actors::child_handle{all.reflection};
  };
  return {
    {"grpc-calls", gateway(&workers::protobuf)},
    {"grpc-json-calls", gateway(&workers::json)},
    {"grpc-reflection", reflection}};
}

} // namespace

parts::part grpc_part() {
  return {
    .name = "grpc",
    .stage = parts::part_stage::member,
    .needs = {"router"},
    .restarts_with = {"router"},
    .config = {schema_of<grpc::config>()},
    .children = grpc_children};
}

} // namespace troupe::router::grpc
