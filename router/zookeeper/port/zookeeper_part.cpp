#include "actors/parts/own_name.hpp"
#include "actors/parts/rights_of.hpp"
#include "cluster/keys/client_keys.hpp"
#include "router/zookeeper/port/hub_actor.hpp"
#include "router/zookeeper/port/parts.hpp"
#include "router/zookeeper/port/port_io.hpp"

#include <caf/actor_cast.hpp>

namespace troupe::zookeeper {

namespace {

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
    const auto actor = spawn_hub(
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
