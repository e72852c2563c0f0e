#include "apps/lab/world/world_knobs.hpp"

#include "actors/base/containers.hpp"
#include "cluster/link/link_config.hpp"
#include "cluster/membership/membership_config.hpp"
#include "registry/registry_config.hpp"
#include "router/calls/call_table.hpp"
#include "router/calls/service_host_config.hpp"
#include "router/data/calls.hpp"
#include "router/data/forwards.hpp"
#include "router/entities/entity_config.hpp"
#include "router/redis/port/pipeline.hpp"
#include "storage/shards/storage_config.hpp"

#include <algorithm>
#include <array>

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
};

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
}

} // namespace troupe::lab
