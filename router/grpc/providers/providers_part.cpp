#include "actors/parts/rights_of.hpp"
#include "router/calls/host_environment_part.hpp"
#include "router/grpc/providers/admin.pb.h"
#include "router/grpc/providers/adopter_actor.hpp"
#include "router/grpc/providers/parts.hpp"
#include "router/grpc/providers/provider_commands.hpp"
#include "router/grpc/providers/spec_file.hpp"
#include "router/grpc/providers/spec_wire.hpp"

#include <memory>
#include <utility>

namespace troupe::router::grpc {

namespace {

expected<std::vector<server_spec>> servers_of_file(const config_set& settings) {
  const auto& config = settings.of<provider_config>();
  auto result = parse_server_list(config.servers);
  if (result)
    for (auto& x : *result)
      for (const auto& why :
           {load_descriptors(x),
            check_server_host(actors::parse_address(x.address)->host, config.networks)})
        if (why)
          return fail(ec::invalid_config, "[[providers]]: " + sentence_of(why));
  return result;
}

error check_provider_files(const config_set& settings) {
  const auto all = servers_of_file(settings);
  return all ? error{} : all.error();
}

std::vector<actors::child_spec> provider_children(parts::environment& in) {
  if (in.loops == nullptr) // A simulated node has no sockets.
    return {};
  const auto start = [&in, former = std::make_shared<const adopter_environment*>()](
                       caf::actor_system& engine) -> expected<actors::child_handle> {
    // A deployment may have removed the files of descriptors since the first start.
    auto own = *former != nullptr ? (*former)->of_file : servers_of_file(*in.config);
    if (!own)
      return own.error();
    const auto& config = in.config_of<provider_config>();
    auto* environment = in.make<adopter_environment>(adopter_environment{
      host_environment_of(in), in.names, in.locator, entity_node_of(in), config,
      tcp_channels(
        *in.loops, *in.context.clock,
        {config.networks, config.reply_max.bytes, config.check_deadline}),
      std::move(*own)});
    if (const auto* before = std::exchange(*former, environment)) {
      environment->kept = before->kept;
      environment->wanted = before->wanted;
      environment->last_instance = before->last_instance;
    }
    environment->hosts.keyed_calls_of = [environment](const service_definition& x) {
      return environment->kept->of(
        x.server->name + ' ' + to_string(x.name), environment->hosts.config);
    };
    const auto actor = engine.spawn(make_adopter, environment, in.random.fork());
    in.locator->put(actor);
    return actors::child_handle{actor};
  };
  return {{"adopter", start}};
}

void lease_for(
  const parts::rpc_context& in, const v1::LeaseCommand& x,
  const parts::answer<v1::LeaseCommand>& to) {
  in.request<adopter_actor>(
    to,
    lease_request{
      from_wire(x.server()),
      x.leaving(),
      {{}, in.who, parts::rights_of(in.who, in.node->locator)}},
    [to](const lease_state& state) { to(to_wire(state)); });
}

void check_servers(
  const parts::rpc_context& in, const std::string& text,
  const std::function<void(const error&)>& done) {
  if (!permits(parts::rights_of(in.who, in.node->locator), actors::right::provide, "*"))
    return done(
      fail(ec::unauthorized, "adding and removing servers needs the right provide=*"));
  parts::parsed_by (&parse_server_list)(in, text, done);
}

} // namespace

parts::part providers_part() {
  return {
    .name = "providers",
    .stage = parts::part_stage::member,
    .needs = {"data", "router", "types"},
    .config = {schema_of<provider_config>()},
    .children = provider_children,
    .rpcs = {parts::using_services(parts::answering(lease_for))},
    .commands = {provider_command_with_servers()},
    .documents
    = {{.name = servers_document, .journal_kind = "provider", .check = check_servers, .apply = &parts::sent_to<adopter_actor>}},
    .check_files = check_provider_files};
}

} // namespace troupe::router::grpc
