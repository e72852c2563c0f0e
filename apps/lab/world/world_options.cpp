#include "apps/lab/world/world_options.hpp"

#include "actors/base/containers.hpp"
#include "apps/lab/plan/fault_plan.hpp"
#include "apps/lab/world/focus_plan.hpp"
#include "cluster/link/link_config.hpp"
#include "cluster/membership/membership_config.hpp"
#include "registry/registry_config.hpp"
#include "router/actors/entities/config.hpp"
#include "router/actors/outbox/outbox_config.hpp"
#include "router/calls/call_table.hpp"
#include "router/calls/config.hpp"
#include "router/data/calls.hpp"
#include "router/data/forwards.hpp"
#include "router/redis/port/pipeline.hpp"
#include "storage/shards/storage_config.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

struct knob {
  std::string_view name;
  void (*turn)(config_set& config);
};

constexpr auto kib_bytes = std::size_t{1} << 10;

const auto knobs = std::array{
  // The window is exhausted within seconds after each connection.
  knob{
    "small_windows",
    [](config_set& x) {
      x.of<cluster::link_config>().window_control_bytes = 64 * kib_bytes;
      x.of<cluster::link_config>().window_bulk_bytes = 64 * kib_bytes;
    }},
  knob{
    "small_queues",
    [](config_set& x) { x.of<cluster::link_config>().queue_bytes_max = 64 * kib_bytes; }},
  // Catching up takes many messages.
  knob{
    "small_batches",
    [](config_set& x) {
      x.of<storage::storage_config>().batch_bytes = 4 * kib_bytes;
      x.of<storage::storage_config>().credit_bytes = 4 * kib_bytes;
    }},
  knob{
    "small_backlog",
    [](config_set& x) {
      x.of<storage::storage_config>().uncommitted_bytes_max = 256 * kib_bytes;
      x.of<storage::storage_config>().unapplied_bytes_max = 256 * kib_bytes;
      x.of<storage::storage_config>().row_table_bytes = 4 * kib_bytes;
      x.of<storage::storage_config>().unflushed_bytes_max = 16 * kib_bytes;
      x.of<storage::storage_config>().expiry_rows_max = 1;
    }},
  // A cut of some seconds is a death, and then a return in the same incarnation.
  knob{
    "quick_deaths",
    [](config_set& x) {
      x.of<cluster::membership_config>().suspicion_mult = 2;
      x.of<cluster::membership_config>().suspicion_max_mult = 1;
    }},
  knob{
    "no_helpers",
    [](config_set& x) { x.of<cluster::membership_config>().indirect_probe_count = 0; }},
  knob{
    "little_gossip",
    [](config_set& x) {
      x.of<cluster::membership_config>().gossip_node_count = 1;
      x.of<cluster::membership_config>().retransmit_mult = 1;
      x.of<cluster::membership_config>().gossip_bytes_max = 256;
    }},
  // Every second change finds a subscriber that lags.
  knob{
    "one_push", [](config_set& x) { x.of<registry::registry_config>().unacked_max = 1; }},
  // A call outlives several losses of its providers, and comes back to earlier ones.
  knob{
    "stubborn_calls",
    [](config_set& x) {
      x.of<router::call_config>().retry_count = 20;
      x.of<router::call_config>().deadline = 20s;
    }},
  // Links close whenever nobody needs them.
  knob{
    "restless_links",
    [](config_set& x) { x.of<cluster::link_config>().idle_after = 100ms; }},
  // What takes minutes or a day in production happens within a run: lost members, ended
  // callers, deleted entries and unanswered requests are forgotten.
  knob{
    "quick_reclaim",
    [](config_set& x) {
      x.of<cluster::membership_config>().reclaim_after = 10s;
      x.of<cluster::membership_config>().gossip_to_dead_for = 2s;
    }},
  knob{
    "short_retention",
    [](config_set& x) {
      x.of<registry::registry_config>().retention = 3s;
      x.of<registry::registry_config>().collect_interval = 500ms;
    }},
  knob{
    "few_tombstones",
    [](config_set& x) { x.of<registry::registry_config>().owner_tombstones_max = 1; }},
  knob{
    "forgotten_calls",
    [](config_set& x) { x.of<cluster::link_config>().call_age_max = 1s; }},
  // Their memory lasts just longer than the longest call.
  knob{
    "forgetful_providers",
    [](config_set& x) { x.of<router::service_host_config>().retention = 25s; }},
  // Long replies of commands, and most of those of entities, need rows of their own.
  knob{
    "few_replies",
    [](config_set& x) {
      x.of<storage::storage_config>().client_reply_bytes_max = kib_bytes;
      x.of<storage::storage_config>().reply_bytes_max = 64 * kib_bytes;
      x.of<router::entity_config>().replies_bytes_max = byte_size{256};
    }},
  // A restarted replica finds a part of its records in its store, and the log without
  // its beginning.
  knob{
    "quick_flushes",
    [](config_set& x) { x.of<storage::storage_config>().flush_after = 200ms; }},
  // Full exchanges find what gossip has not spread yet.
  knob{
    "frequent_exchanges",
    [](config_set& x) {
      x.of<cluster::membership_config>().push_pull_interval = 500ms;
      x.of<cluster::membership_config>().reconnect_interval = 1s;
    }},
  // Most writes are repeated while they are executed, or just after.
  knob{
    hasty_resends_knob,
    [](config_set& x) { x.of<router::data_calls_config>().resend_after = 10ms; }},
  knob{
    busy_providers_knob,
    [](config_set& x) {
      x.of<router::forwards_config>().requests_max = 4;
      x.of<router::call_config>().calls_max = 2;
      x.of<router::service_host_config>().running_max = 2;
    }},
  knob{
    "impatient_masters",
    [](config_set& x) { x.of<storage::storage_config>().disk_stall = 100ms; }},
  // A subscriber misses changes, and has room for the next one before it has caught up.
  knob{
    "two_pushes",
    [](config_set& x) { x.of<registry::registry_config>().unacked_max = 2; }},
  // The RESP port often waits for its clients, and makes them wait.
  knob{
    "narrow_port",
    [](config_set& x) {
      auto& port = x.of<router::redis::resp_pipeline_config>();
      port.in_flight_max = 2;
      port.in_flight_bytes_max = kib(1);
      port.output_max = kib(1);
    }},
  // A replica that was away for seconds needs a copy of the store.
  knob{
    "short_logs",
    [](config_set& x) {
      x.of<storage::storage_config>().log_keep_bytes = 32 * kib_bytes;
      x.of<storage::storage_config>().flush_after = 200ms;
    }},
  // The format level rises while clients write, and not in all shards at once.
  knob{
    "late_formats",
    [](config_set& x) {
      x.of<storage::storage_config>().format_at_founding = false;
      x.of<storage::storage_config>().format_after = 10s;
    }},
  // A plain service has 10 s for a message instead of minutes, so a slow one misses its deadline.
  knob{
    "short_attempts",
    [](config_set& x) { x.of<router::outbox_config>().has_deadline = true; }},
};

// Only runs with a focus draw these, so that the recorded seeds stay the same.
const auto message_knobs = std::array{
  knob{
    "eager_sweeps",
    [](config_set& x) { x.of<router::entity_config>().sweeps_eagerly = true; }},
  knob{
    "small_outbox",
    [](config_set& x) { x.of<router::outbox_config>().messages_max = 16; }},
  knob{
    "restless_entities",
    [](config_set& x) { x.of<router::entity_config>().idle_after = 10ms; }},
};

constexpr auto node_count_min = std::size_t{3}; // When it is drawn.

template <class T>
T between(random_source& random, T low, T high) {
  return static_cast<T>(
    random.between(static_cast<std::uint64_t>(low), static_cast<std::uint64_t>(high)));
}

bool is_outage(fault_kind x) {
  return x == fault_kind::outage || x == fault_kind::majority_outage
         || x == fault_kind::shard_outage;
}

// Adds one fault of the last kind, at `earliest` or later. More would leave little time for others.
void add_single(
  fault_plan& to, const fault_mix& mix, duration earliest, random_source& random) {
  const auto at = random.between(earliest, mix.length * 9 / 10);
  to.insert(
    std::ranges::upper_bound(to, at, {}, &planned_fault::at),
    {.at = at, .kind = mix.kinds.back(), .seed = random()});
  for (std::size_t i = 0; i < to.size(); ++i)
    to[i].number = i + 1;
}

void draw_mixed_faults(
  const sim_request& request, random_source& random, world_options& to) {
  auto mix = fault_mix{};
  auto outages = fault_kinds{};
  for (const auto x : request.fault_kinds)
    if (x != fault_kind::set_back && x != fault_kind::buggify)
      (is_outage(x) ? outages : mix.kinds).push_back(x);
  mix.kinds = draw_subset(mix.kinds, random);
  mix.length = request.length;
  mix.between_max = random.between(duration{500ms}, duration{4s});
  auto drawn = draw_plan(mix, random);
  if (!outages.empty() && (mix.kinds.empty() || random.chance(0.3))) {
    mix.kinds.push_back(outages[random.below(outages.size())]);
    add_single(drawn, mix, mix.length / 2, random);
  }
  if (
    std::ranges::count(request.fault_kinds, fault_kind::set_back) > 0
    && (mix.kinds.empty() || random.chance(0.2))) {
    mix.kinds.push_back(fault_kind::set_back);
    add_single(drawn, mix, mix.length / 10, random);
  }
  to.fault_kinds = mix.kinds;
  to.plan = drawn;
}

void take_focus(const sim_request& request, random_source& random, world_options& to) {
  const auto has = [&](std::string_view x) { return has_element(request.focus, x); };
  // Slots need a second shard to move to, and each further one only adds heartbeats.
  to.shard_count = request.shard_count.value_or(between<std::size_t>(random, 2, 3));
  const auto spare_count = between<std::size_t>(random, 0, has(features::moves) ? 2 : 1);
  to.node_count = request.node_count.value_or(node_count_min + spare_count);
  if (!has(features::storage) && !has(features::moves))
    to.client_count = request.client_count.value_or(2);
  const auto lasting = lasting_faults_among(request.fault_kinds);
  if (has(sick_focus_name) && !lasting.empty()) {
    to.node_count = request.node_count.value_or(node_count_min);
    // With fewer shards, the balancer has no reason to give one back to the sick node.
    to.shard_count = request.shard_count.value_or(4);
    to.plan = {draw_lasting_fault(lasting, request.seed, random)};
    to.progress.emplace();
  } else {
    to.plan = draw_focused_plan(request, random);
  }
  for (const auto& x : to.plan)
    if (!has_element(to.fault_kinds, x.kind))
      to.fault_kinds.push_back(x.kind);
}

} // namespace

std::vector<std::string> draw_knobs(random_source& random) {
  auto result = std::vector<std::string>{};
  for (const auto& x : knobs)
    if (random.chance(0.25))
      result.emplace_back(x.name);
  return result;
}

void turn_knobs(const std::vector<std::string>& names, config_set& config) {
  for (const auto& x : knobs)
    if (has_element(names, x.name))
      x.turn(config);
  for (const auto& x : message_knobs)
    if (has_element(names, x.name))
      x.turn(config);
}

error check_sizes(const sim_request& request) {
  const auto nodes = request.node_count.value_or(node_count_min);
  const auto replicas = request.replica_count.value_or(1);
  if (nodes < 2)
    return fail(ec::invalid_argument, "--nodes is 1; faults need two or more");
  if (replicas > nodes)
    return fail(
      ec::invalid_argument,
      "--replicas is " + std::to_string(replicas) + ": give --nodes as many, or more");
  return {};
}

world_options draw_options(const sim_request& request) {
  auto random = random_source{request.seed};
  auto result = world_options{};
  // All are drawn, so that a size in the request does not change the others.
  const auto nodes = between<std::size_t>(random, node_count_min, 5);
  const auto shards = between<std::size_t>(random, 1, 4);
  const auto clients = between<std::size_t>(random, 2, 8);
  result.node_count = request.node_count.value_or(nodes);
  result.shard_count = request.shard_count.value_or(shards);
  result.replica_count
    = request.replica_count.value_or(std::min<std::size_t>(result.node_count, 3));
  result.client_count = request.client_count.value_or(clients);
  result.latency_max = random.between(duration{300us}, duration{20ms});
  result.lease_read_ratio = random.uniform();
  auto settings = random.fork();
  result.knobs = draw_knobs(settings);
  for (const auto& x : message_knobs)
    if (!request.focus.empty() && settings.chance(0.5))
      result.knobs.emplace_back(x.name);
  if (request.focus.empty())
    draw_mixed_faults(request, random, result);
  else
    take_focus(request, random, result);
  if (request.plan) {
    result.fault_kinds = request.fault_kinds;
    result.plan = *request.plan;
    result.progress = request.progress;
  }
  if (result.progress) { // Its bounds are for default settings in one data centre.
    result.knobs.clear();
    result.latency_max = std::min<duration>(result.latency_max, 2ms);
  }
  if (request.kept)
    result.plan = keep(result.plan, *request.kept);
  if (result.plan.empty())
    result.progress.reset();
  return result;
}

} // namespace troupe::lab
