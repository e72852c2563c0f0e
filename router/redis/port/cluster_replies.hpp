/// Replies to the subcommands of CLUSTER.
///
/// Source: Redis 7.0, cluster.c; the forms that redis-py, redis-cli and redis-benchmark
/// read.
#pragma once

#include "router/redis/port/cluster_view.hpp"

#include <string>

namespace troupe::router {

/// One entry for each range of slots, with its master and replicas: [first, last, [host,
/// port, id, []] ...].
[[nodiscard]] std::string cluster_slots_reply(const cluster_view& x);

/// One entry for each shard, with its slots and nodes.
[[nodiscard]] std::string cluster_shards_reply(const cluster_view& x);

/// One line for each node.
[[nodiscard]] std::string cluster_nodes_reply(const cluster_view& x);

[[nodiscard]] std::string cluster_info_reply(const cluster_view& x);

/// `-MOVED slot host:port`
[[nodiscard]] std::string moved_reply(slot in, const shown_endpoint& to);

} // namespace troupe::router
