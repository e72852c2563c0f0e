/// Chooses the nodes (*placement*) and slots (hash partitions of the keys) of new shards. Shard 0,
/// the metadata store, follows from the *charter*: the node list and settings on which the
/// cluster's first nodes (*founders*) have agreed. So all compute the same. Source:
/// docs/internals/decisions/0004.
#pragma once

#include "cluster/founding/founding.hpp"
#include "storage/catalog/placement.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

/// Returns the storage settings that the cluster was founded with, or ec::malformed.
[[nodiscard]] expected<storage_genesis> genesis_of(const cluster::charter& x);

/// Returns the first records of each founder's replica of shard 0. The founders are
/// voters, numbered from 1 in the order of the charter. Fails as `genesis_of` does.
[[nodiscard]] expected<founding> founding_of(const cluster::charter& x);

/// Returns the replica of shard 0 on `node`; none if it is not a founder.
[[nodiscard]] std::optional<replica_id>
founding_replica(const cluster::charter& x, const node_id& node);

/// A setting that differs between this node's configuration and the cluster.
struct genesis_difference {
  std::string key;    ///< As in the configuration: `storage.beat`.
  std::string here;   ///< The node's value, which is ignored.
  std::string agreed; ///< The cluster's value, which applies.

  friend bool operator==(const genesis_difference&, const genesis_difference&) = default;
};

[[nodiscard]] std::vector<genesis_difference>
differences(const storage_genesis& here, const storage_genesis& agreed);

/// Returns the placements of the initial shards that `placed` lacks. Spreads replicas and first
/// members, which become the first masters, evenly over `nodes`.
/// @pre if a placement is missing, `nodes` has at least `genesis.replica_count` different nodes.
[[nodiscard]] std::vector<placement> first_placements(
  const storage_genesis& genesis, const std::vector<node_id>& nodes,
  const std::map<shard_id, placement>& placed);

/// Returns the placement of one more shard, which owns no slots.
/// @pre `placed` is not empty, and `nodes` has at least `genesis.replica_count` nodes.
[[nodiscard]] placement additional_placement(
  const storage_genesis& genesis, const std::vector<node_id>& nodes,
  const std::map<shard_id, placement>& placed);

/// Divides all slots into one range per shard, in shard order. Sizes differ by one at most.
[[nodiscard]] slot_map initial_slots(std::uint32_t shard_count);

} // namespace troupe::storage
