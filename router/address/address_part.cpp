#include "actors/net/port_roster_io.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/link/link_config.hpp"
#include "router/address/address_actor.hpp"
#include "router/address/parts.hpp"
#include "router/address/posix_prerequisites.hpp"

#include <algorithm>
#include <memory>
#include <vector>

namespace troupe::router {

namespace {

void prepare_address(parts::environment& in) {
  in.locator->put(in.make<actors::port_roster>());
  in.locator->put(actors::public_host{in.config_of<address_config>().host()});
}

// A node that wins the lease and cannot set the address would keep it from all others. This is no
// part of `node --check`, which may run with other privileges than the node.
expected<std::unique_ptr<parts::port>> check_machine(parts::environment& in) {
  const auto& config = in.config_of<address_config>();
  // With the former name, earlier releases have started all the same.
  if (config.is_on() && !config.needs_front)
    if (auto why = check_prerequisites(config))
      return why;
  return std::unique_ptr<parts::port>{};
}

void tell_of_unreachable_ports(const parts::environment& in) {
  for (const auto& x : in.get<actors::port_roster*>()->listeners())
    if (!serves_public_address(in.config_of<address_config>(), x.where.host))
      in.context.log.info(
        "a port does not listen at the public address", "port", to_string(x.kind), "at",
        to_string(x.where), "remedy", "let it listen on 0.0.0.0 or [::]");
}

std::vector<actors::child_spec> address_children(parts::environment& in) {
  const auto& config = in.config_of<address_config>();
  if (in.loops == nullptr || !config.is_on())
    return {};
  auto* ports = in.get<actors::port_roster*>();
  const auto has_front = std::ranges::any_of(
    ports->listeners(), [](const auto& x) { return x.kind == actors::port_kind::front; });
  if (config.needs_front && !has_front) {
    in.context.log.warn(
      "a node without the HTTP load balancer does not take front.public_address",
      "remedy", "set cluster.public_address instead, if this node shall take it");
    return {};
  }
  tell_of_unreachable_ports(in);
  return {in.child("public-address", [&in, &config, ports] {
    const auto self = in.get<cluster::stored_identity>();
    return in.spawn_blocking(
      make_address_holder,
      address_environment{
        &in.context, in.get<data_client_actor>(), in.get<registry::registry_actor>(),
        config, self.name.value(), registry::owner_id{self.id}, in.random.fork(), ports,
        [&in] { return in.get<parts::health>().ready; },
        in.config_of<cluster::link_config>().listen.port});
  })};
}

} // namespace

parts::part address_part() {
  return {
    .name = "address",
    .stage = parts::part_stage::member,
    .needs = {"data"},
    .config = {schema_of<address_config>()},
    .prepare = prepare_address,
    .children = address_children,
    .open_port = check_machine};
}

} // namespace troupe::router
