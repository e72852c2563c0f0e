#include "actors/base/sure_reply.hpp"
#include "actors/parts/on_demand.hpp"
#include "registry/outside_rows_wire.hpp"
#include "registry/registry_actor.hpp"
#include "router/dubbo/registry/bridge_actor.hpp"
#include "router/dubbo/registry/config.hpp"
#include "router/dubbo/registry/parts.hpp"
#include "router/dubbo/registry/rows_wire.hpp"
#include "router/zookeeper/tree/config.hpp"

#include <memory>
#include <utility>

namespace troupe::dubbo {

namespace {

using services_query = registry::v1::ServicesQuery;

// Nodes with the ZooKeeper port have this entry. Without one, listings ask no shard.
constexpr auto port_entry = "zookeeper-port";

void add_registered(
  const parts::rpc_context& in, const services_query& query, services_query::Reply own,
  const parts::answer<services_query>& to) {
  const auto reply = std::make_shared<services_query::Reply>(std::move(own));
  const auto add = [node = in.node, query, reply, to](const shared_registrations& all) {
    if (all)
      add_rows(*all, node->config_of<dubbo_config>(), query, *reply);
    to(std::move(*reply));
  };
  const auto do_without = [reply, to](const error& why) {
    reply->set_remark("Dubbo's providers and consumers are missing: " + sentence_of(why));
    to(std::move(*reply));
  };
  in.self
    ->request(
      in.get<registry::registry_actor>(), in.deadline,
      registry::lookup{registry::entry_kind::config, port_entry})
    .then(
      [in, add, do_without](const std::vector<registry::view_entry>& ports) {
        if (ports.empty())
          return add({});
        parts::demand(*in.node->locator, "dubbo");
        if (const auto bridge = in.get<bridge_actor>())
          in.self->request(bridge, in.deadline, caf::get_atom_v).then(add, do_without);
        else
          do_without(fail(ec::wrong_state, "this node is not ready"));
      },
      to.failed());
}

std::vector<actors::child_spec> dubbo_children(parts::environment& in) {
  if (in.loops == nullptr) // A simulated node has no ports.
    return {};
  const auto& config = in.config_of<dubbo_config>();
  const auto has_port = in.config_of<zookeeper::zookeeper_config>().is_on();
  if (!has_port && config.adopt.empty() && config.announce.empty())
    parts::start_on_demand(*in.locator, "dubbo");
  in.locator->put(registry::outside_rows{add_registered});
  const auto start = [&in, has_port] {
    auto actor = spawn_bridge(in, !in.config_of<dubbo_config>().adopt.empty());
    if (has_port)
      caf::anon_send(
        in.get<registry::registry_actor>(),
        registry::put_entry{{registry::entry_kind::config, port_entry, {}}, {}});
    return actor;
  };
  return {in.child("dubbo", start)};
}

/// Announcements are drained as a port is, so that they end before the node does.
class announced_port : public parts::port {
public:
  explicit announced_port(const parts::locator* locator) : locator_{locator} {}

  void drain(duration, std::function<void()> done) override {
    if (const auto bridge = locator_->get<bridge_actor>())
      caf::anon_send(
        bridge,
        withdraw_announcements{sure_reply(std::move(done), [](const auto& x) { x(); })});
    else
      done();
  }

private:
  const parts::locator* locator_;
};

expected<std::unique_ptr<parts::port>> open_announced_port(parts::environment& in) {
  auto result = std::unique_ptr<parts::port>{};
  if (!in.config_of<dubbo_config>().announce.empty())
    result = std::make_unique<announced_port>(in.locator);
  return {std::move(result)};
}

} // namespace

parts::part dubbo_part() {
  return {
    .name = "dubbo",
    .stage = parts::part_stage::member,
    .needs = {"zookeeper", "providers"},
    .restarts_with = {"zookeeper", "providers"},
    .config = {schema_of<dubbo_config>()},
    .children = dubbo_children,
    .open_port = open_announced_port};
}

} // namespace troupe::dubbo
