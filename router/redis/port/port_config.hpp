/// The settings `resp.*` of the Redis port, the node's server for Redis clients.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "router/redis/port/command_order.hpp"
#include "router/redis/protocol/parser.hpp"
#include "storage/model/requests.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// `troupe up`, `init` and `join` put the standalone port this far above that of `resp.listen`. It
/// is no round number, because users put further nodes and clusters at round distances.
inline constexpr auto standalone_port_offset = std::uint32_t{55};

struct resp_port_config {
  actors::address listen{"127.0.0.1", 6400};
  actors::address advertise{};       ///< What remote clients dial, if not `listen`.
  std::uint32_t standalone_port = 0; ///< Acts as one plain Redis; 0: none.
  std::uint32_t cluster_port = 0;    ///< Always redirects; 0: none, or auto on loopback.
  std::uint32_t slave_port_offset = 0; ///< Adds a READONLY port this far up; 0: none.
  std::vector<std::string> sentinel_names{}; ///< Master names; empty: "mymaster".
  std::chrono::milliseconds deadline{5'000}; ///< Time limit for executing a command.

  /// Time limit for receiving a whole command or logging in. Excludes time in which reading pauses.
  std::chrono::milliseconds command_deadline{60'000};

  /// How a shard's master rules out stale reads: by its `lease`, or by asking a quorum (`master`).
  storage::read_level reads = storage::read_level::lease;

  /// How stale a slave's answers to READONLY clients may be. Longer than a failover, so that slaves
  /// answer during one.
  std::chrono::milliseconds read_lag_max{5'000};

  std::size_t clients_max = 10'000;

  /// A client with more unread replies is disconnected. Commands already pause at `output_max`, so
  /// this limit concerns the replies to commands that were in progress by then.
  byte_size unread_max = mib(64);

  std::chrono::milliseconds keepalive{60'000}; ///< Idle time before TCP probes.

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

// -- the settings of each connection

/// Which clients are redirected to the master of a slot, instead of being served through this node.
enum class redirect_mode : std::uint8_t {
  never,     ///< None.
  automatic, ///< Those that have asked for the cluster's map.
  always,    ///< All, as in Redis Cluster.
};

/// "never", "auto" or "always".
[[nodiscard]] std::string_view to_string(redirect_mode x);

struct resp_pipeline_config {
  resp_limits limits{}; ///< Size limits of a request.

  redirect_mode redirect = redirect_mode::automatic;
  /// Which pipelined commands may run in several slots at once, and so take effect out of order.
  overlap_mode overlap = overlap_mode::loads;

  /// Unanswered commands of one connection. Larger speeds up deep pipelines, and lets one
  /// client take a larger share of a shard. At most `session_writes_max`.
  std::size_t in_flight_max = 512;

  /// Size of the unanswered commands.
  byte_size in_flight_bytes_max = mib(16);

  /// Size of the replies that the client has not read yet or that are expected. Larger
  /// lets one client have more large values under way.
  byte_size output_max = mib(16);

  /// Size of the replies that a master keeps for a client's retries. Not a setting of its own;
  /// copied from `storage.client_reply_bytes_max`.
  byte_size stored_replies_max = mib(1);

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router::redis
