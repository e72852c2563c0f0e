#include "router/redis/port/resp_metrics.hpp"

#include <string>

namespace troupe::router::redis {

resp_metrics::resp_metrics(metrics_registry& registry)
    : connections{registry.make_gauge(
      "troupe_router_resp_connections", "Connections of Redis clients.")},
      accepted{registry.make_counter(
        "troupe_router_resp_accepted_total", "Connections that were accepted.")},
      refused{registry.make_counter(
        "troupe_router_resp_refused_total",
        "Connections refused because of resp.clients_max, or for lack of file descriptors.")},
      overflows{registry.make_counter(
        "troupe_router_resp_overflows_total",
        "Connections closed because the client did not read its replies.")},
      unfinished{registry.make_counter(
        "troupe_router_resp_unfinished_total",
        "Connections closed because of an incomplete command.")},
      received_bytes{registry.make_counter(
        "troupe_router_resp_received_bytes_total", "Bytes from Redis clients.")},
      sent_bytes{registry.make_counter(
        "troupe_router_resp_sent_bytes_total", "Bytes to Redis clients.")},
      commands{registry.make_counter(
        "troupe_router_resp_commands_total", "Commands of Redis clients.")},
      rejected{registry.make_counter(
        "troupe_router_resp_rejected_total",
        "Protocol errors, and unknown or malformed commands.")},
      redirects{registry.make_counter(
        "troupe_router_resp_redirects_total", "Commands that were answered with MOVED.")},
      cross_slots{registry.make_counter(
        "troupe_router_resp_cross_slot_total",
        "Errors about keys of several slots, for clients that do not speak Redis Cluster.")},
      read_latency{registry.make_histogram(
        "troupe_router_resp_command_seconds",
        "Time from a command of a Redis client to its reply.", {{"kind", "read"}})},
      write_latency{registry.make_histogram(
        "troupe_router_resp_command_seconds",
        "Time from a command of a Redis client to its reply.", {{"kind", "write"}})},
      blocked{registry.make_gauge(
        "troupe_router_resp_blocked_connections",
        "Connections that wait in a blocking command.")} {
  for (auto status :
       {data_status::no_quorum, data_status::busy, data_status::unknown,
        data_status::too_large, data_status::record_lost, data_status::disk_full})
    failures[static_cast<std::size_t>(status)] = &registry.make_counter(
      "troupe_router_resp_failures_total", "Commands that no shard answered.",
      {{"outcome", std::string{to_string(status)}}});
}

void resp_tally::publish() {
  const auto move_to = [](counter& target, std::uint64_t& count) {
    if (count > 0)
      target.add(std::exchange(count, 0));
  };
  move_to(metrics.received_bytes, received_bytes);
  move_to(metrics.commands, commands);
  move_to(metrics.rejected, rejected);
  move_to(metrics.redirects, redirects);
  read_latency.publish();
  write_latency.publish();
}

} // namespace troupe::router::redis
