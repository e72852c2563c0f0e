#include "apps/legacy/environment.hpp"

#include "apps/entry/entry.hpp"

#include <memory>
#include <optional>

#include <fmt/format.h>

namespace troupe::legacy {

namespace {

/// Others hold handles of the actor, so it cannot be restarted. Its supervisor gives up
/// instead, which ends the node.
actors::child_spec supervised_once(std::string name, const actors::child_handle& actor) {
  const auto unstarted = std::make_shared<std::optional<actors::child_handle>>(actor);
  const auto start = [unstarted](caf::actor_system&) -> expected<actors::child_handle> {
    if (auto first = std::exchange(*unstarted, std::nullopt))
      return std::move(*first);
    return fail(ec::internal, "an actor of the app has failed, and cannot be restarted");
  };
  return {
    .name = std::move(name), .start = start, .restart = actors::restart_kind::transient};
}

apps::service_maker adapted(const service_maker& services) {
  if (!services)
    return {};
  return [services](const apps::service_environment& node) {
    auto* environment = node.part->make<service_environment>(*node.part, node.self);
    auto result = services(*environment);
    auto& children = *node.children;
    children.push_back(supervised_once("gateway", environment->gateway()));
    for (const auto& actor : environment->started())
      children.push_back(supervised_once(fmt::format("app-{}", children.size()), actor));
    return result;
  };
}

} // namespace

service_environment::service_environment(
  const parts::environment& part, cluster::node_identity identity)
    : engine_{part.engine}, context_{&part.context}, self_{std::move(identity)},
      locator_{part.locator},
      gateway_{engine_->spawn(
        router::make_gateway, context_, locator_,
        part.get<const router::service_client_environment*>()->router)},
      data_{part.get<router::data_client_actor>()} {}

void service_environment::call(
  const std::string& service, router::call_request what, callback done) const {
  router::call_through(
    locator_->get<router::external_calls_actor>(),
    router::gateway_call{service, std::move(what)}, std::move(done));
}

void service_environment::release() {
  gateway_ = nullptr;
  data_ = nullptr;
  started_.clear();
}

int run(int argc, char** argv, const app& program) {
  return apps::run(
    argc, argv,
    {program.name, adapted(program.services), program.commands, program.workload});
}

} // namespace troupe::legacy
