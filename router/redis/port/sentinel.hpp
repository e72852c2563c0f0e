/// Emulates Redis Sentinel, so that clients that are configured for it find a live node.
/// Each Redis port is a sentinel for its *set*, a namespace of 16 databases. Any node could serve a
/// client, but some libraries reconnect whenever two sentinels differ. So all nodes derive one
/// "master" from the shard map. It has no replicas, because clients check with ROLE that a replica
/// is one. Source: the replies of `redis-server --sentinel` 7.0.
#pragma once

#include "cluster/model/member.hpp"
#include "router/redis/commands/command_table.hpp"
#include "router/redis/databases/database_ports.hpp"
#include "router/redis/port/cluster_view.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/pubsub/sentinel_channels.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe::router::redis {

/// Adds the port to the node's membership metadata. Returns false if that would grow too large.
/// @param listen_host the host of `resp.listen`; it is replaced by the advertised host
[[nodiscard]] bool announce_port(
  cluster::member& self, const database_port& x, const std::string& listen_host);

/// The input of the emulation. All threads of a port share it.
struct sentinel_info {
  const peer_ports& peers;        ///< The Redis ports of all nodes.
  std::vector<std::string> names; ///< Master names to accept; empty: "mymaster".
};

/// Returns the reply to a SENTINEL command. `set` names the port's set of databases.
/// @pre `spec` is a subcommand of SENTINEL, and accepts `request`.
[[nodiscard]] std::string sentinel_reply(
  const command_spec& spec, request_arguments request, resp_version protocol,
  const cluster_view& cluster, const std::string& set, const sentinel_info& info);

/// Notices when another node becomes the master. Not thread-safe.
class master_watch {
public:
  /// The events to publish after `map_is` has reported a new shard map, by set of databases.
  using output = std::multimap<std::string, sentinel_event>;

  /// Covers the sets for which the node `self` has a port. A set's first master causes no event.
  [[nodiscard]] output
  map_is(const data_map& map, const node_id& self, const sentinel_info& info);

private:
  std::map<std::string, shown_endpoint> last_named_; // By set.
};

} // namespace troupe::router::redis
