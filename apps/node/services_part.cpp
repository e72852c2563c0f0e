#include "actors/engine/supervisor_actor.hpp"
#include "apps/node/parts.hpp"
#include "apps/node/service_environment.hpp"
#include "cluster/founding/identity_store.hpp"
#include "registry/registry_actor.hpp"
#include "router/actors/entities/config.hpp"
#include "router/calls/description_wire.hpp"
#include "router/calls/host_environment_part.hpp"

#include <memory>
#include <utility>
#include <vector>

#include <caf/send.hpp>

namespace troupe::apps {

namespace {

/// One instance of `service`. Callers find a restarted one, because its registry entry and
/// its name stay the same.
actors::child_spec host_of(
  parts::environment& in, const router::service_host_environment* tools,
  const router::service_definition& service, std::uint32_t instance) {
  const auto name = router::host_name(service.name, instance);
  // Each host needs other random numbers, or its calls would be taken for those before.
  const auto random = std::make_shared<random_source>(in.random.fork());
  const auto start
    = [&in, tools, service, instance, name, random](caf::actor_system& engine) {
        const auto host
          = service.own_thread
              ? in.spawn_blocking(
                router::make_service_host, tools, service, instance, random->fork())
              : actors::spawn_at(
                actors::home_for_app(in.loops), engine, router::make_service_host, tools,
                service, instance, random->fork());
        in.names->put(name, caf::actor_cast<caf::strong_actor_ptr>(host));
        // Until it starts again, nobody must find the one that has ended.
        host->attach_functor([&in, name](const error&) { in.names->erase(name); });
        return expected<actors::child_handle>{host};
      };
  return {name, start};
}

// If the hosts of a service end too often, only this service is withdrawn from the node.
void withdraw_at_end(
  parts::environment& in, const actors::supervisor_actor& hosts,
  const router::service_definition& service) {
  const auto registry = in.get<registry::registry_actor>();
  hosts->attach_functor(
    [&in, registry, name = service.name, count = service.instances](const error& why) {
      if (actors::ended_normally(why))
        return;
      in.context.log.error(
        "a service is withdrawn from this node until the node restarts", "service",
        to_string(name), "why", render(why));
      for (auto i = 1U; i <= count; ++i) {
        auto entry = registry::provider_entry{};
        entry.service = name;
        entry.actor = router::host_name(name, i);
        in.names->erase(entry.actor);
        caf::anon_send(registry, registry::erase_entry{key_of(entry)});
      }
    });
}

actors::child_spec hosts_of(
  parts::environment& in, const router::service_host_environment* tools,
  const router::service_definition& service) {
  auto hosts = std::vector<actors::child_spec>{};
  for (auto i = 1U; i <= service.instances; ++i)
    hosts.push_back(host_of(in, tools, service, i));
  const auto name = to_string(service.name);
  const auto start = [&in, service, name, hosts](caf::actor_system& engine) {
    const auto result = engine.spawn(
      actors::make_supervisor, &in.context, name, actors::supervisor_config{}, hosts);
    withdraw_at_end(in, result, service);
    return expected<actors::child_handle>{result};
  };
  return {
    .name = name,
    .start = start,
    .restart = actors::restart_kind::temporary,
    .shutdown_deadline = actors::no_deadline};
}

std::vector<actors::child_spec> children(parts::environment& in) {
  const auto start = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    const auto self = in.get<cluster::stored_identity>();
    auto all = std::vector<actors::child_spec>{};
    const auto* tools
      = in.make<router::service_host_environment>(router::host_environment_of(in));
    const auto node = service_environment{
      &in.context, in.config, {self.id, self.name, self.incarnation}, &in, &all, tools};
    const auto make_services = in.get<service_maker>();
    const auto services
      = make_services ? make_services(node) : std::vector<router::service_definition>{};
    for (const auto& service : services) {
      const auto described = router::with_description(service);
      if (described.mistake)
        return described.mistake;
      all.push_back(hosts_of(in, tools, described));
    }
    return actors::child_handle{engine.spawn(
      actors::make_supervisor, &in.context, "services", actors::supervisor_config{},
      std::move(all))};
  };
  return {{.name = "services", .start = start, .shutdown_deadline = actors::no_deadline}};
}

std::vector<config_schema> settings_of_services() {
  return {
    schema_of<router::entity_config>(), schema_of<router::service_host_config>(),
    schema_of<router::authorizer_config>()};
}

} // namespace

parts::part services_part() {
  return {
    .name = "service",
    .stage = parts::part_stage::member,
    .needs = {"data", "router"},
    .config = settings_of_services(),
    .children = children,
  };
}

} // namespace troupe::apps
