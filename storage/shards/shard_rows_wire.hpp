/// Builds the operator's status table of shards (Protobuf rows) from the reports of all nodes.
/// A shard's master (Raft leader) supplies the term and its followers' log positions; the
/// followers' own reports complete them. A shard without a master lists its assigned replicas with
/// their reports.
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
  std::vector<placement> placed; ///< The assigned replicas, one entry per shard.
  slot_map slots;                ///< Which shard owns which hash slots.
  std::vector<cluster::member> members;
  node_names names{}; ///< Nodes neither here nor in `members` are shown by their id.
};

/// Returns one row per shard, sorted by shard and within it by replica.
[[nodiscard]] std::vector<v1::ShardRow> compose_shards(const shards_info& x);

/// Whether the node of this replica is gone, and another one has its name.
[[nodiscard]] bool is_on_replaced_node(const v1::ReplicaRow& x);

/// The name of the replica's node, without the id that a replaced node has behind it.
[[nodiscard]] std::string plain_node_name(const v1::ReplicaRow& x);

void to_wire(const replica_status& x, v1::ReplicaStatus& out);

/// Returns false when `in` is malformed.
[[nodiscard]] bool from_wire(const v1::ReplicaStatus& in, replica_status& out);

} // namespace troupe::storage
