#include "router/grpc/providers/provider_commands.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/encoding.hpp"
#include "actors/parts/file_flag.hpp"
#include "actors/parts/part.hpp"
#include "registry/admin.pb.h"
#include "router/calls/service_commands.hpp"
#include "router/documents/admin.pb.h"
#include "router/documents/document_commands.hpp"
#include "router/grpc/client/channel_io.hpp"
#include "router/grpc/providers/discovery_wire.hpp"
#include "router/grpc/providers/messages.hpp"
#include "router/grpc/providers/spec_wire.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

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

} // namespace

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

} // namespace troupe::router::grpc
