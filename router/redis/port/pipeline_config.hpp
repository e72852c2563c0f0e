/// The settings of each connection to the RESP port.
#pragma once

#include "actors/base/config_key.hpp"
#include "router/redis/port/command_order.hpp"
#include "router/redis/protocol/parser.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// Which clients are redirected to the master of a slot, instead of being served through
/// this node.
enum class redirect_mode : std::uint8_t {
  never,     ///< None.
  automatic, ///< Those that have asked for the cluster's map.
  always,    ///< All, as in Redis Cluster.
};

/// "never", "auto" or "always".
[[nodiscard]] std::string_view to_string(redirect_mode x);

struct resp_pipeline_config {
  resp_limits limits{};

  redirect_mode redirect = redirect_mode::automatic;
  overlap_mode overlap = overlap_mode::loads;

  /// Unanswered commands of one connection. Larger speeds up deep pipelines, and lets one
  /// client take a larger share of a shard. At most `session_writes_max`.
  std::size_t in_flight_max = 512;

  /// Size of the unanswered commands.
  byte_size in_flight_bytes_max = mib(16);

  /// Size of the replies that the client has not read yet or that are expected. Larger
  /// lets one client have more large values under way.
  byte_size output_max = mib(16);

  /// No setting: `storage.client_reply_bytes_max`.
  byte_size stored_replies_max = mib(1);

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router::redis
