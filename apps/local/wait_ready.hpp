/// Lets `troupe up` wait until the nodes on this machine are ready and form one cluster.
#pragma once

#include "actors/base/time.hpp"
#include "apps/local/layout.hpp"
#include "apps/node/admin.pb.h"
#include "cluster/membership/admin.pb.h"
#include "storage/shards/admin.pb.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace troupe::apps {

// The `missing_*` and `foreign_among` checks return none, or an error that says what is wrong. If
// that concerns one node, the node's name is the subject of the error.

/// The replies of one node. `status` is empty when the node did not answer.
struct node_view {
  std::string name;
  std::optional<v1::StatusQuery::Reply> status;
  cluster::v1::MembersQuery::Reply members{};
};

/// Returns why `x` itself is not ready: "n3 does not answer", "n3 is joining".
[[nodiscard]] error missing_in(const node_view& x);

/// Returns which shard has no master, according to the reply of one node. Checks the catalog (the
/// metadata shard) and the `shard_count` data shards.
[[nodiscard]] error
missing_in_shards(const storage::v1::ShardsQuery::Reply& x, std::uint32_t shard_count);

/// Returns an error with the remedy when two nodes belong to different clusters. Waiting
/// cannot repair this.
[[nodiscard]] error foreign_among(const std::vector<node_view>& nodes);

/// Returns why the nodes are not one cluster yet: a node is not ready, or does not see the current
/// process of another node as alive.
[[nodiscard]] error missing_among(const std::vector<node_view>& nodes);

/// A node that this process has just started.
struct started_node {
  local_node node;
  pid_t process = 0;
  std::uint64_t log_offset = 0; ///< Size of the log file before the start.
};

/// Returns none when each of `nodes` is ready and sees all others alive, and the catalog
/// and each of the `shard_count` shards have a master. Fails with
///
/// - ec::wrong_state as soon as one of the `started` nodes has ended;
/// - ec::foreign_cluster as soon as two nodes report different clusters, naming both;
/// - ec::deadline_exceeded after `timeout`, naming what is missing and the warnings in
///   the nodes' logs.
///
/// The first and the last error include the end of the node's log, if the node is one of `started`.
[[nodiscard]] error wait_ready(
  const std::vector<local_node>& nodes, const std::vector<started_node>& started,
  std::uint32_t shard_count, duration timeout);

} // namespace troupe::apps
