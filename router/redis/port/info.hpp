/// Replies to INFO and CONFIG GET.
#pragma once

#include "actors/base/time.hpp"
#include "router/redis/commands/command_table.hpp"
#include "router/redis/port/cluster_view.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router {

/// The version of Redis that the port claims to be. Its commands behave as in this
/// version.
inline constexpr auto redis_version = "7.0.15";

struct port_facts {
  std::string version; ///< Of troupe.
  std::uint64_t process_id = 0;
  std::uint16_t port = 0;
  duration uptime{};
  std::size_t connection_count = 0;
  std::size_t connection_count_max = 0;
  std::uint64_t connections_total = 0;
  std::uint64_t commands_total = 0;
  std::uint64_t memory_bytes = 0;

  /// Further names and values for CONFIG GET.
  std::vector<std::pair<std::string, std::string>> config;
};

/// Returns the named sections, or all if `sections` is empty. Like Redis, ignores unknown
/// names.
[[nodiscard]] std::string info_reply(
  request_arguments sections, const cluster_view& cluster, const port_facts& facts);

/// Returns the settings whose names match one of the patterns.
[[nodiscard]] std::string
config_get_reply(request_arguments patterns, const port_facts& facts);

} // namespace troupe::router
