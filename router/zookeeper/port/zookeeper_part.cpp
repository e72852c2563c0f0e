#include "actors/base/text.hpp"
#include "actors/parts/node_values.hpp"
#include "actors/parts/readable.hpp"
#include "actors/parts/rights_of.hpp"
#include "cluster/keys/client_keys.hpp"
#include "router/zookeeper/port/admin.pb.h"
#include "router/zookeeper/port/hub_actor.hpp"
#include "router/zookeeper/port/parts.hpp"
#include "router/zookeeper/port/port_io.hpp"
#include "router/zookeeper/port/server.hpp"
#include "router/zookeeper/protocol/path.hpp"

#include <fmt/format.h>

namespace troupe::zookeeper {

namespace {

constexpr auto listed_count_max = 10'000;
constexpr auto listed_bytes_max = std::size_t{1} << 20;

std::string as_utf8(std::string_view bytes) {
  auto result = std::string{};
  while (!bytes.empty()) {
    const auto size = utf8_size(bytes);
    result += size > 0
                ? std::string{bytes.substr(0, size)}
                : fmt::format("\\x{:02x}", static_cast<unsigned char>(bytes.front()));
    bytes.remove_prefix(std::max(size, std::size_t{1}));
  }
  return result;
}

template <class Query>
void answer_from_tree(
  const parts::rpc_context& in, const parts::answer<Query>& to,
  const std::function<expected<typename Query::Reply>(const znode_tree&)>& look) {
  const auto reply
    = std::make_shared<expected<typename Query::Reply>>(typename Query::Reply{});
  const auto fill = [look, reply](const znode_tree& tree) {
    *reply = look(tree);
    return found_znodes{};
  };
  in.request<hub_actor>(
    to, look_at_tree{fill, in.deadline / 2}, [to, reply](const found_znodes&) {
      return *reply ? to(std::move(**reply)) : to.fail(reply->error());
    });
}

void describe(const std::string& path, const znode& x, v1::Znode& out) {
  out.set_path(path);
  out.set_kind(x.owner != 0 ? "ephemeral" : x.is_container ? "container" : "persistent");
  out.set_session(x.owner != 0 ? fmt::format("{:#x}", x.owner) : "");
  out.set_version(x.version);
  out.set_children(x.children.size());
  out.set_bytes(size_of(x.data));
  out.set_modified_ms(x.modified_ms);
}

void answer_znodes(
  const parts::rpc_context& in, const v1::ZnodesQuery& x,
  const parts::answer<v1::ZnodesQuery>& to) {
  if (!is_valid_path(x.path()))
    return to.fail(fail(
      ec::invalid_argument,
      "a path begins with / and has no empty segment, as /dubbo/config"));
  const auto rights = parts::rights_of(in.who, in.node->locator);
  answer_from_tree(
    in, to, [x, rights](const znode_tree& tree) -> expected<v1::ZnodesQuery::Reply> {
      if (!has_substring(x.path(), "*") && tree.find(x.path()) == nullptr)
        return fail(ec::not_found, "there is no znode " + x.path());
      auto reply = v1::ZnodesQuery::Reply{};
      auto bytes = std::size_t{0};
      tree.match(
        x.children() ? child_of(x.path(), "*") : x.path(),
        [&](const std::string& path, const znode& node) {
          reply.set_has_more(
            bytes > listed_bytes_max || reply.znodes_size() == listed_count_max);
          if (reply.has_more() || !may_read(rights, path))
            return !reply.has_more();
          auto& row = *reply.add_znodes();
          describe(path, node, row);
          if (!x.children() && node.data)
            row.set_data(as_utf8(*node.data));
          bytes += path.size() + row.data().size();
          return true;
        });
      return reply;
    });
}

void answer_sessions(
  const parts::rpc_context& in, const v1::SessionsQuery&,
  const parts::answer<v1::SessionsQuery>& to) {
  answer_from_tree(in, to, [](const znode_tree& tree) {
    auto reply = v1::SessionsQuery::Reply{};
    for (const auto& [id, x] : tree.sessions()) {
      reply.set_has_more(reply.sessions_size() == listed_count_max);
      if (reply.has_more())
        break;
      auto& row = *reply.add_sessions();
      row.set_id(fmt::format("{:#x}", id));
      row.set_client(x.client);
      row.set_timeout_ms(x.timeout_ms);
      row.set_ephemerals(
        tree.ephemerals().contains(id) ? tree.ephemerals().at(id).size() : 0);
    }
    return reply;
  });
}

expected<v1::ZnodesQuery> ask_znodes(const parts::invocation& x) {
  const auto action = x.first_argument();
  if (!action.empty() && action != "ls" && (action != "get" || x.arguments.size() < 2))
    return fail(
      ec::invalid_argument,
      "use zookeeper ls [PATH], zookeeper get PATH or zookeeper sessions");
  auto result = v1::ZnodesQuery{};
  result.set_path(x.arguments.size() > 1 ? x.arguments[1] : "/");
  result.set_children(action != "get");
  return result;
}

parts::shown view_znodes(const v1::ZnodesQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table("no znodes");
  for (const auto& each : x.znodes()) {
    text.add(
      {{"KIND", each.kind()},
       {"SESSION", each.session()},
       {"VERSION", each.version()},
       {"CHILDREN", each.children()},
       {"BYTES", each.bytes()},
       {"PATH", each.path()}});
    if (each.data().empty())
      continue;
    if (x.znodes_size() > 1)
      text.notes.push_back({each.path() + ":", parts::tone::faint});
    for (const auto& line : split(each.data(), '\n'))
      text.notes.push_back({parts::printable(line)});
  }
  if (x.has_more())
    text.notes.push_back({"(and more)", parts::tone::faint});
  return {parts::to_json(x), std::move(text)};
}

parts::shown view_sessions(const v1::SessionsQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table("no sessions");
  for (const auto& each : x.sessions())
    text.add(
      {{"SESSION", each.id()},
       {"CLIENT", each.client()},
       {">TIMEOUT", parts::readable_seconds(each.timeout_ms() / 1e3)},
       {"EPHEMERALS", each.ephemerals()}});
  if (x.has_more())
    text.notes.push_back({"(and more)", parts::tone::faint});
  return {parts::to_json(x), std::move(text)};
}

error run_tree_command(
  const parts::rpc_context& in, const parts::invocation& x,
  parts::receiver<parts::shown> done) {
  const auto run = x.arguments == std::vector<std::string>{"sessions"}
                     ? parts::showing<v1::SessionsQuery>(view_sessions)
                     : parts::showing(ask_znodes, view_znodes);
  return run(in, x, std::move(done));
}

/// Simulations need the same bytes in each run.
std::string draw_password(parts::environment& in) {
  auto out = jute_writer{};
  while (out.size() < password_bytes)
    out.int64(
      static_cast<std::int64_t>(in.loops != nullptr ? entropy_seed() : in.random()));
  return out.take();
}

void register_packets(actors::message_codecs& codecs) {
  codecs.add<packet>(
    "troupe.zookeeper.v1.Packet", actors::lane::bulk,
    [](const packet& x) { return encode(x); },
    [](std::string_view bytes) -> expected<packet> {
      if (auto result = parse_packet(bytes))
        return std::move(*result);
      return fail(ec::malformed, "a packet of the ZooKeeper tree does not parse");
    });
}

void prepare_hub(parts::environment& in) {
  in.locator->put(in.make<hub>(in.config_of<zookeeper_config>(), in.random.fork()));
}

void demand_keys(const parts::environment& in, server_environment& out) {
  const auto gate = in.get<std::shared_ptr<cluster::client_gate>>();
  if (!gate)
    return;
  const auto& config = in.config_of<zookeeper_config>();
  const auto is_private = config.tls || cluster::is_loopback(config.listen.host);
  out.check_key = [gate, is_private, locator = in.locator](
                    std::string_view key,
                    std::string_view client) -> expected<actors::client_identity> {
    const auto proof = gate->admit(key, is_private, client);
    if (!proof)
      return proof.error();
    return actors::client_identity{
      proof->role, proof->name, parts::rights_of(*proof, locator)};
  };
  out.keys_version = [gate, rights = in.get<std::shared_ptr<actors::rights_store>>()] {
    return gate->version() + rights->version();
  };
}

expected<std::unique_ptr<parts::port>> open_zookeeper_port(parts::environment& in) {
  const auto& config = in.config_of<zookeeper_config>();
  if (!config.is_on())
    return std::unique_ptr<parts::port>{};
  auto* cores = in.get<hub*>();
  auto* reports = in.make<port_reports>(
    in.context, parts::alerts_of(*in.locator), in.get<parts::own_name>().text);
  in.locator->put(reports);
  auto environment = server_environment{
    .new_password = [&in] { return draw_password(in); },
    .complain = std::bind_front(&port_reports::complain, reports),
    .leads = [cores] { return cores->leading.is_active(); }};
  demand_keys(in, environment);
  cores->serving.emplace(config, cores->following, std::move(environment));
  return open_sockets(in, *cores);
}

std::vector<actors::child_spec> hub_children(parts::environment& in) {
  const auto start = [&in] {
    auto actor = spawn_hub(
      *in.engine, {.context = &in.context,
                   .cores = in.get<hub*>(),
                   .reports = in.get<port_reports*>(),
                   .new_password = [&in] { return draw_password(in); },
                   .node_name = in.get<parts::own_name>().text,
                   .links = in.get<cluster::links_actor>(),
                   .router = in.get<router::data_router_actor>(),
                   .data = in.get<router::data_client_actor>()});
    in.locator->put(tree_client{actor});
    return actor;
  };
  return {in.child(hub_name, start, hub_name)};
}

std::vector<parts::rpc> tree_rpcs() {
  return {
    parts::using_services(parts::answering(answer_znodes)),
    parts::read_only(answer_sessions)};
}

parts::command tree_command() {
  return {
    .name = "zookeeper",
    .parameters = {{"ACTION"}, {"PATH"}},
    .about = "show the znodes and sessions of the ZooKeeper port",
    .details
    = "'zookeeper ls PATH' lists the children of a znode, and 'zookeeper get PATH' "
      "shows its data. A whole segment of PATH may be *. 'zookeeper sessions' "
      "lists the sessions of the cluster. Any node answers, also one without the "
      "port.",
    .run = run_tree_command};
}

} // namespace

parts::part zookeeper_part() {
  return {
    .name = "zookeeper",
    .stage = parts::part_stage::member,
    .needs = {"data"},
    .config = {schema_of<zookeeper_config>()},
    .register_codecs = register_packets,
    .prepare = prepare_hub,
    .children = hub_children,
    .open_port = open_zookeeper_port,
    .rpcs = tree_rpcs(),
    .commands = {tree_command()},
    .port_setting = [](const config_set& x) -> std::string_view {
      return x.of<zookeeper_config>().is_on() ? "zookeeper.listen" : "";
    },
  };
}

} // namespace troupe::zookeeper
