#include "apps/lab/world/node_cluster.hpp"

#include "actors/base/assert.hpp"
#include "apps/node/config_keys.hpp"
#include "apps/node/node_config.hpp"
#include "cluster/link/link_config.hpp"
#include "monitor/http/port_config.hpp"
#include "router/redis/port/port_config.hpp"
#include "storage/shards/storage_config.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto node_port = std::uint16_t{7400};
constexpr auto founder_count = std::size_t{3};

std::string name_of(std::size_t index) { return "n" + std::to_string(index + 1); }

} // namespace

std::string node_cluster::address_of(std::size_t index) {
  return name_of(index) + ":" + std::to_string(node_port);
}

node_cluster::node_cluster(const node_cluster_options& options)
    : options_{options}, random_{options.seed}, engine_{random_()},
      network_{engine_.system(), {}, random_()}, groups_{options_.failed} {
  apps::register_all_codecs(codecs_);
  for (std::size_t i = 0; i < options_.node_count; ++i) {
    auto in = machine_environment{
      &engine_,
      &network_,
      &codecs_,
      &groups_,
      &copies_,
      &trace_,
      [this, i](const error& why) {
        if (why)
          options_.failed(name_of(i) + " has ended: " + render(why));
      },
      [] {}};
    auto clock = sim::clock_config{};
    clock.offset = random_.between(duration{}, duration{100h});
    machines_.push_back(std::make_unique<machine>(
      std::move(in), config_of(i),
      [this, i](const apps::service_environment& node) {
        return options_.services(i, node);
      },
      clock, random_.fork()));
  }
}

node_cluster::~node_cluster() {
  for (auto& x : machines_)
    x->stop();
  const auto ended = run_until(
    120s, [this] { return std::ranges::all_of(machines_, &machine::stopped); });
  TROUPE_ASSERT(ended && "an actor of a node does not end");
  run_for(1s); // Requests to the nodes fail.
}

config_set node_cluster::config_of(std::size_t index) const {
  auto result = config_set{};
  const auto own = name_of(index);
  auto& node = result.of<apps::node_config>();
  node.name = node_name{own};
  for (std::size_t i = 0; i < std::min(founder_count, options_.node_count); ++i)
    node.founders.push_back({node_name{name_of(i)}, {name_of(i), node_port}});
  result.of<cluster::link_config>().listen = {own, node_port};
  result.of<router::redis::resp_port_config>().listen = {own, node_port + 100};
  result.of<monitor::http_port_config>().listen = {own, node_port + 200};
  auto& storage = result.of<storage::storage_config>();
  storage.shard_count = 1;
  if (options_.configure)
    options_.configure(result);
  apps::complete(result, "simulated");
  const auto wrong = apps::validate(result);
  TROUPE_ASSERT(!wrong);
  // Less than a node may have: segments are filled with zeros, and are in memory here.
  storage.segment_bytes = std::size_t{128} << 10;
  return result;
}

bool node_cluster::run_until(duration limit, const std::function<bool()>& done) {
  return engine_.run_until(engine_.now() + limit, done);
}

void node_cluster::start() {
  for (auto& x : machines_)
    engine_.after(random_.between(duration{}, duration{1s}), [&x] { x->boot(); });
  if (!run_until(60s, [this] { return std::ranges::all_of(machines_, &machine::ready); }))
    options_.failed("not all nodes are ready after a minute");
}

duration node_cluster::leave(std::size_t index) {
  const auto since = engine_.now();
  at(index).leave();
  if (!run_until(120s, [&] { return !at(index).up(); }))
    options_.failed(name_of(index) + " has not left after two minutes");
  return engine_.now() - since;
}

void node_cluster::start_again(std::size_t index) {
  at(index).boot();
  if (!run_until(60s, [&] { return at(index).ready(); }))
    options_.failed(name_of(index) + " is not ready after a minute");
}

} // namespace troupe::lab
