#include "actors/base/config_value.hpp"
#include "actors/base/encoding.hpp"
#include "actors/parts/command.hpp"
#include "actors/parts/part.hpp"
#include "actors/parts/rights_of.hpp"
#include "registry/admin.pb.h"
#include "router/calls/host_environment_part.hpp"
#include "router/calls/parts.hpp"
#include "router/documents/admin.pb.h"
#include "router/documents/document_commands.hpp"
#include "router/grpc/client/channel_io.hpp"
#include "router/grpc/port/parts.hpp"
#include "router/grpc/providers/admin.pb.h"
#include "router/grpc/providers/adopter_actor.hpp"
#include "router/grpc/providers/discovery_wire.hpp"
#include "router/grpc/providers/messages.hpp"
#include "router/grpc/providers/spec_wire.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

// The shell's command `provider`.

using shown_receiver = parts::receiver<parts::shown>;

constexpr auto added_servers = catalog_document{
  servers_document, "gRPC servers", "'provider add HOST:PORT' adds one"};

expected<server_spec>
typed_server(const parts::rpc_context& in, const parts::invocation& x) {
  auto result = server_spec{
    .address = x.arguments[1],
    .group = x.value_of("--group"),
    .version = x.value_of("--version")};
  for (const auto& why :
       {read_value(x.value_of("--tag"), result.tags),
        read_value(x.value_of("--service"), result.services),
        read_value(x.value_of("--idempotent"), result.idempotent),
        x.has_flag("--weight") ? read_value(x.value_of("--weight"), result.weight)
                               : error{},
        check_spec(result)})
    if (why)
      return fail(ec::invalid_argument, sentence_of(why));
  if (
    auto why = check_server_host(
      actors::parse_address(result.address)->host,
      in.node->config_of<provider_config>().networks))
    return why;
  if (x.has_flag("--descriptors"))
    if (
      auto why = take_descriptors(
        from_any_base64(x.value_of("--descriptors")).value_or(""), result))
      return why;
  return result;
}

error change_servers(
  const parts::rpc_context& in, const parts::invocation& x, const shown_receiver& to) {
  if (x.arguments.size() != 2)
    return fail(
      ec::invalid_argument, fmt::format("write: provider {} HOST:PORT", x.arguments[0]));
  const auto adds = x.arguments[0] == "add";
  const auto server = adds ? typed_server(in, x) : server_spec{x.arguments[1]};
  if (!server)
    return server.error();
  const auto change
    = [adds, server = *server](const std::string& text) -> expected<std::string> {
    auto all = parse_server_list(text);
    if (!all)
      return all.error();
    const auto count = std::erase_if(
      *all, [&](const server_spec& y) { return y.address == server.address; });
    if (adds)
      all->push_back(server);
    else if (count == 0)
      return fail(
        ec::not_found,
        "'provider add' has not added this server; 'provider list' shows those that it has");
    return server_list_text(*all);
  };
  edit_document(added_servers, in, x, change, to);
  return {};
}

using known_providers = registry::v1::ServicesQuery::Reply;
using list_versions = apps::v1::DocumentQuery::Reply;

expected<parts::shown>
view_servers(const list_versions& x, const known_providers& known) {
  const auto all = parse_server_list(x.versions().empty() ? "" : x.versions(0).text());
  if (!all)
    return all.error();
  auto rows = std::vector<std::string>{};
  auto text = parts::empty_table("no server is added");
  for (const auto& each : *all) {
    const auto* source = each.descriptors.empty() ? "reflection" : "descriptors";
    const auto is_up = std::ranges::any_of(
      known.providers(), [&each](const auto& y) { return y.name() == each.address; });
    const auto* state = is_up ? "up" : "down";
    rows.push_back(parts::json_object(
      {{"address", each.address},
       {"state", state},
       {"weight", each.weight},
       {"described_by", source},
       {"tags", parts::raw_json{parts::json_array(each.tags)}}}));
    text.add(
      {{"ADDRESS", each.address},
       {"STATE", state, is_up ? parts::tone::good : parts::tone::bad},
       {"WEIGHT", each.weight},
       {"DESCRIBED BY", source},
       {"TAGS", print_value(each.tags)}});
  }
  return parts::shown{fmt::format("[{}]", fmt::join(rows, ",")), std::move(text)};
}

error list_servers(const parts::rpc_context& in, const shown_receiver& to) {
  auto query = apps::v1::DocumentQuery{};
  query.set_name(std::string{servers_document});
  in.ask(query, [in, to](const expected<list_versions>& list) {
    if (!list)
      return to(list.error());
    in.ask(
      registry::v1::ServicesQuery{}, [list, to](const expected<known_providers>& known) {
        to(known ? view_servers(*list, *known) : known.error());
      });
  });
  return {};
}

/// `apps::provider_command` with the actions add, remove and list.
parts::command provider_command_with_servers() {
  auto result = provider_command();
  static const auto details
    = "provider add HOST:PORT           makes a gRPC server a provider, or changes it\n"
      "provider remove HOST:PORT        withdraws it; its calls in progress end\n"
      "provider list                    lists the servers that were added; see 'alerts' for those that are down\n"
      + std::string{result.details}
      + "\nFor a gRPC server, NODE is its name in the column SERVER of 'providers'. 'add' takes "
        "all flags, with --version as the version of its services.";
  result.about = "control a provider of a service, or add a gRPC server";
  result.details = details;
  result.flags.insert(
    result.flags.end(), {{"--descriptors", parts::binary_file_value},
                         {"--service", "NAME,..."},
                         {"--tag", "NAME=VALUE"},
                         {"--weight", "N"},
                         {"--group", "NAME"},
                         {"--idempotent", "METHOD,..."}});
  result.run = [others = result.run](
                 const parts::rpc_context& in, const parts::invocation& x,
                 const shown_receiver& to) {
    const auto& action = x.arguments.front();
    if (action != "add" && x.flags.size() > x.flags.count("--version"))
      return fail(ec::invalid_argument, "only 'provider add' takes these flags");
    if (action == "add" || action == "remove")
      return change_servers(in, x, to);
    return action == "list" ? list_servers(in, to) : others(in, x, to);
  };
  return result;
}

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
    return done(fail(
      ec::unauthorized, "adding and removing servers needs the permission provide=*"));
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
