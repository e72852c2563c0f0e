/// The shards of a cluster as people see them, assembled from what its nodes report.
///
/// Epoch and master come from one replica, and so do the positions of its slaves; what the
/// slaves report themselves completes them. A shard without a master lists the replicas
/// that are placed, with what each of them reports.
#pragma once

#include "actors/base/ids.hpp"
#include "cluster/model/member.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/replica/status.hpp"
#include "storage/shards/admin.pb.h"

#include <string>
#include <vector>

namespace troupe::storage {

/// The replicas of one node.
struct node_shards {
  node_id node;
  std::vector<replica_status> replicas;
};

/// All that is known about the shards.
struct shards_info {
  std::vector<node_shards> reported;
  std::vector<placement> placed; ///< Each shard once.
  slot_map slots;
  std::vector<cluster::member> members;
  node_names names{}; ///< Nodes that are in neither list are shown by their id.
};

/// Ascending by shard, and by replica.
[[nodiscard]] std::vector<v1::ShardRow> compose_shards(const shards_info& x);

/// Whether the node of this replica is gone, and another one has its name.
[[nodiscard]] bool is_on_replaced_node(const v1::ReplicaRow& x);

/// The name of the replica's node, without the id that a replaced node has behind it.
[[nodiscard]] std::string plain_node_name(const v1::ReplicaRow& x);

void to_wire(const replica_status& x, v1::ReplicaStatus& out);

/// Returns false when `in` is malformed.
[[nodiscard]] bool from_wire(const v1::ReplicaStatus& in, replica_status& out);

} // namespace troupe::storage
