/// Replies to the subcommands of CLUSTER.
///
/// Source: Redis 7.0, cluster.c; the forms that redis-py, redis-cli and redis-benchmark
/// read.
#pragma once

#include "router/redis/port/cluster_view.hpp"
#include "router/redis/protocol/reply.hpp"

#include <string>

namespace troupe::router::redis {

/// One entry for each range of slots, with its master and replicas: [first, last, [host,
/// port, id, []] ...].
[[nodiscard]] std::string
cluster_slots_reply(const cluster_view& x, resp_version in = resp_version::two);

/// One entry for each node that is shown as a master, with its slots and replicas.
[[nodiscard]] std::string
cluster_shards_reply(const cluster_view& x, resp_version in = resp_version::two);

/// One line for each node.
[[nodiscard]] std::string
cluster_nodes_reply(const cluster_view& x, resp_version in = resp_version::two);

[[nodiscard]] std::string
cluster_info_reply(const cluster_view& x, resp_version in = resp_version::two);

/// `-MOVED slot host:port`
[[nodiscard]] std::string moved_reply(slot in, const shown_endpoint& to);

} // namespace troupe::router::redis
