/// Checks whether the nodes of a cluster on this machine form one cluster.
///
/// Every function returns none, or an error that says what is missing. If that concerns
/// one node, the node's name is the subject of the error.
#pragma once

#include "actors/base/error.hpp"
#include "apps/node/admin.pb.h"
#include "cluster/membership/admin.pb.h"
#include "storage/shards/admin.pb.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::apps {

/// The replies of one node. `status` is empty when the node did not answer.
struct node_view {
  std::string name;
  std::optional<v1::StatusQuery::Reply> status;
  cluster::v1::MembersQuery::Reply members{};
};

/// Returns why `x` itself is not ready: "n3 does not answer", "n3 is joining".
[[nodiscard]] error missing_in(const node_view& x);

/// Returns which shard has no master, according to the reply of one node. Checks the
/// catalog and the `shard_count` other shards.
[[nodiscard]] error
missing_in_shards(const storage::v1::ShardsQuery::Reply& x, std::uint32_t shard_count);

/// Returns an error with the remedy when two nodes belong to different clusters. Waiting
/// cannot repair this.
[[nodiscard]] error foreign_among(const std::vector<node_view>& nodes);

/// Returns why the nodes are not one cluster yet: a node is not ready, or does not see
/// another one alive in its current incarnation.
[[nodiscard]] error missing_among(const std::vector<node_view>& nodes);

} // namespace troupe::apps
