#include "router/redis/port/info.hpp"

#include "actors/base/text.hpp"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

struct info_source {
  const port_info& info;
  const port_client& client;
  const info_statistics& statistics;

  /// The database that the client has selected.
  [[nodiscard]] database_report selected() const {
    const auto found = std::ranges::find(
      statistics.databases, client.database_number, &database_report::number);
    return found == statistics.databases.end() ? database_report{} : *found;
  }
};

template <class Value>
void put_info(std::string& out, std::string_view name, const Value& value) {
  fmt::format_to(std::back_inserter(out), "{}:{}\r\n", name, value);
}

/// Also adds the line for people: "used_memory_human:1.65M".
void put_info_bytes(std::string& out, std::string_view name, std::uint64_t bytes) {
  put_info(out, name, bytes);
  constexpr auto units = std::string_view{"BKMGTPE"};
  auto unit = std::size_t{0};
  auto amount = static_cast<double>(bytes);
  for (; amount >= 1024; amount /= 1024)
    ++unit;
  put_info(
    out, fmt::format("{}_human", name),
    fmt::format("{:.{}f}{}", amount, unit == 0 ? 0 : 2, units[unit]));
}

void put_server_info(std::string& out, const info_source& in) {
  const auto seconds = in.info.uptime / std::chrono::seconds{1};
  put_info(out, "redis_version", redis_version);
  put_info(out, "troupe_version", in.info.version);
  put_info(out, "redis_mode", in.client.home ? "standalone" : "cluster");
  put_info(out, "os", "Linux");
  put_info(out, "arch_bits", 8 * sizeof(void*));
  put_info(out, "process_id", in.info.process_id);
  put_info(out, "run_id", in.statistics.run_id);
  put_info(out, "tcp_port", in.info.port);
  put_info(out, "server_time_usec", in.statistics.wall_ms * 1000);
  put_info(out, "uptime_in_seconds", seconds);
  put_info(out, "uptime_in_days", seconds / 86'400);
}

void put_clients_info(std::string& out, const info_source& in) {
  put_info(out, "connected_clients", in.info.connection_count);
  put_info(out, "maxclients", in.info.connection_count_max);
  put_info(out, "blocked_clients", in.statistics.blocked_count);
}

void put_memory_info(std::string& out, const info_source& in) {
  // Dashboards divide used_memory by maxmemory, so both must be about the same thing.
  const auto& terms = in.client.origin.database;
  const auto data_bytes = in.selected().size.bytes;
  const auto used = terms.bytes_max > 0 ? data_bytes : in.info.memory_bytes;
  put_info_bytes(out, "used_memory", used);
  put_info_bytes(out, "used_memory_rss", in.info.memory_bytes);
  put_info_bytes(
    out, "used_memory_peak", std::max(used, in.statistics.memory_peak_bytes));
  put_info(out, "used_memory_dataset", data_bytes);
  put_info_bytes(out, "maxmemory", terms.bytes_max);
  put_info(out, "maxmemory_policy", to_string(terms.policy));
}

void put_persistence_info(std::string& out, const info_source&) {
  put_info(out, "loading", 0);
  put_info(out, "async_loading", 0);
  put_info(out, "rdb_bgsave_in_progress", 0);
  put_info(out, "aof_enabled", 1); // Acknowledged writes are in a log on disk.
  put_info(out, "aof_rewrite_in_progress", 0);
}

void put_stats_info(std::string& out, const info_source& in) {
  const auto sum_of = [&in](std::uint64_t key_counts::*count) {
    auto result = std::uint64_t{0};
    for (const auto& x : in.statistics.databases)
      result += x.counts.*count;
    return result;
  };
  auto error_count = std::uint64_t{0};
  for (const auto& [code, count] : in.statistics.commands.errors)
    error_count += count;
  put_info(out, "total_connections_received", in.info.connections_total);
  put_info(out, "total_commands_processed", in.info.commands_total);
  put_info(out, "instantaneous_ops_per_sec", in.statistics.commands_per_second);
  put_info(out, "total_net_input_bytes", in.statistics.received_bytes);
  put_info(out, "total_net_output_bytes", in.statistics.sent_bytes);
  put_info(out, "rejected_connections", in.statistics.refused_total);
  put_info(out, "expired_keys", sum_of(&key_counts::expired));
  put_info(out, "evicted_keys", sum_of(&key_counts::evicted));
  put_info(out, "keyspace_hits", sum_of(&key_counts::hits));
  put_info(out, "keyspace_misses", sum_of(&key_counts::misses));
  put_info(out, "total_error_replies", error_count);
}

/// Each node takes writes, and clients refuse to write to a slave.
void put_replication_info(std::string& out, const info_source& in) {
  put_info(out, "role", "master");
  // Clients go by the role. These are for scripts that were written for earlier versions.
  if (const auto& master = in.statistics.master; master && !in.client.home) {
    put_info(out, "master_host", master->host);
    put_info(out, "master_port", master->port);
    put_info(out, "master_link_status", "up");
    put_info(out, "master_sync_in_progress", 0);
  }
  put_info(out, "connected_slaves", 0);
}

void put_cpu_info(std::string& out, const info_source& in) {
  put_info(out, "used_cpu_sys", fixed(to_seconds(in.statistics.system_time), 6));
  put_info(out, "used_cpu_user", fixed(to_seconds(in.statistics.user_time), 6));
}

void put_commands_info(std::string& out, const info_source& in) {
  for (const auto& [name, x] : in.statistics.commands.commands) {
    const auto microseconds = x.nanoseconds / 1000;
    const auto each = static_cast<double>(microseconds)
                      / static_cast<double>(std::max<std::uint64_t>(x.calls, 1));
    put_info(
      out, fmt::format("cmdstat_{}", name),
      fmt::format(
        "calls={},usec={},usec_per_call={:.2f},rejected_calls={},failed_calls={}",
        x.calls, microseconds, each, x.rejected, x.failed));
  }
}

void put_errors_info(std::string& out, const info_source& in) {
  for (const auto& [code, count] : in.statistics.commands.errors)
    put_info(out, "errorstat_" + code, fmt::format("count={}", count));
}

void put_cluster_info(std::string& out, const info_source& in) {
  put_info(out, "cluster_enabled", in.client.home ? 0 : 1);
}

void put_keyspace_info(std::string& out, const info_source& in) {
  for (const auto& x : in.statistics.databases)
    if (x.size.keys > 0)
      put_info(
        out, fmt::format("db{}", x.number),
        fmt::format("keys={},expires={},avg_ttl=0", x.size.keys, x.size.expiring));
}

struct info_section {
  std::string_view name;
  std::string_view heading;
  void (*put)(std::string&, const info_source&);
  bool needs_databases = false;
  bool is_default = true;

  [[nodiscard]] bool is_among(request_arguments wanted) const {
    if (wanted.empty())
      return is_default;
    return std::ranges::any_of(wanted, [this](std::string_view x) {
      return equals_ignoring_case(x, name) || equals_ignoring_case(x, "all")
             || equals_ignoring_case(x, "everything")
             || (is_default && equals_ignoring_case(x, "default"));
    });
  }
};

constexpr auto info_sections = std::to_array<info_section>({
  {"server", "Server", put_server_info},
  {"clients", "Clients", put_clients_info},
  {"memory", "Memory", put_memory_info, true},
  {"persistence", "Persistence", put_persistence_info},
  {"stats", "Stats", put_stats_info, true},
  {"replication", "Replication", put_replication_info},
  {"cpu", "CPU", put_cpu_info},
  {"commandstats", "Commandstats", put_commands_info, false, false},
  {"errorstats", "Errorstats", put_errors_info},
  {"cluster", "Cluster", put_cluster_info},
  {"keyspace", "Keyspace", put_keyspace_info, true},
});

} // namespace

bool info_needs_databases(request_arguments sections) {
  return std::ranges::any_of(info_sections, [&](const info_section& x) {
    return x.needs_databases && x.is_among(sections);
  });
}

std::string info_reply(
  request_arguments sections, const port_info& info, const port_client& client,
  const info_statistics& statistics) {
  auto text = std::string{};
  for (const auto& x : info_sections) {
    if (!x.is_among(sections))
      continue;
    text += fmt::format("{}# {}\r\n", text.empty() ? "" : "\r\n", x.heading);
    x.put(text, {info, client, statistics});
  }
  return verbatim_reply(client.origin.protocol, text);
}

std::string memory_stats_reply(
  const port_info& info, const port_client& client, const info_statistics& statistics) {
  auto key_count = std::uint64_t{0};
  for (const auto& x : statistics.databases)
    key_count += x.size.keys;
  auto result = std::string{};
  const auto put = [&result](std::string_view name, std::uint64_t number) {
    put_number_pair(result, name, number);
  };
  // Nobody counts the bytes of the spread database.
  put_map(result, client.origin.protocol, client.home ? 4 : 3);
  put("peak.allocated", std::max(info.memory_bytes, statistics.memory_peak_bytes));
  put("total.allocated", info.memory_bytes);
  put("keys.count", key_count);
  if (client.home)
    put("dataset.bytes", info_source{info, client, statistics}.selected().size.bytes);
  return result;
}

} // namespace troupe::router::redis
