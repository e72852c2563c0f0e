/// Formats the Redis port's replies to INFO and MEMORY STATS from numbers that the caller collects.
#pragma once

#include "actors/base/time.hpp"
#include "router/redis/commands/command_table.hpp"
#include "router/redis/commands/port_feature.hpp"
#include "router/redis/port/cluster_view.hpp"
#include "router/redis/port/command_stats.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::router::redis {

/// The version of Redis that the port claims to be. Its commands behave as in this version.
inline constexpr auto redis_version = "7.0.15";

struct sentinel_info;

/// Basic facts about this process and its Redis listener.
struct port_info {
  std::string version; ///< The version of troupe.
  std::uint64_t process_id = 0;
  std::uint16_t port = 0;
  duration uptime{};
  std::size_t connection_count = 0;
  std::size_t connection_count_max = 0; ///< The limit, `maxclients`.
  std::uint64_t connections_total = 0;
  std::uint64_t commands_total = 0;
  std::uint64_t memory_bytes = 0;          ///< Resident memory of the process.
  const sentinel_info* sentinel = nullptr; ///< Null: the port does not serve SENTINEL.
};

/// Further statistics for INFO and MEMORY STATS.
struct info_statistics {
  std::string run_id{};            ///< 40 hex digits that change with each start.
  std::uint64_t wall_ms = 0;       ///< The current Unix time.
  std::uint64_t blocked_count = 0; ///< Clients that wait in BLPOP or the like.
  std::uint64_t commands_per_second = 0;
  std::uint64_t refused_total = 0; ///< Rejected connections.
  std::uint64_t received_bytes = 0;
  std::uint64_t sent_bytes = 0;
  std::uint64_t memory_peak_bytes = 0;
  duration user_time{}; ///< CPU time, as is `system_time`.
  duration system_time{};
  command_totals commands{};   ///< Calls, time and errors by command.
  keyspace_report databases{}; ///< Size, hits and misses of each database.
  /// If the map of the cluster shows this node as a replica: the address of its master.
  std::optional<shown_endpoint> master{};
};

/// Whether the reply for these sections uses `info_statistics::databases`.
[[nodiscard]] bool info_needs_databases(request_arguments sections);

/// Returns the named sections, or the defaults if none is named. Like Redis, skips unknown names.
[[nodiscard]] std::string info_reply(
  request_arguments sections, const port_info& info, const port_client& client,
  const info_statistics& statistics = {});

/// Returns the reply to MEMORY STATS, with only those fields of Redis that a node measures.
[[nodiscard]] std::string memory_stats_reply(
  const port_info& info, const port_client& client, const info_statistics& statistics);

} // namespace troupe::router::redis
