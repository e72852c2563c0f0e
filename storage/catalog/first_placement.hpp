/// Where new shards are placed.
#pragma once

#include "storage/catalog/placement.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace troupe::storage {

/// Returns the placements that are missing in `placed`. Replicas and first members are
/// spread evenly over `nodes`. The first member of a shard becomes its first master.
/// @pre if a placement is missing, `nodes` has at least `genesis.replica_count` different
/// nodes.
[[nodiscard]] std::vector<placement> first_placements(
  const storage_genesis& genesis, const std::vector<node_id>& nodes,
  const std::map<shard_id, placement>& placed);

/// Returns the placement of one more shard, which owns no slots.
/// @pre `placed` is not empty, and `nodes` has at least `genesis.replica_count` nodes.
[[nodiscard]] placement additional_placement(
  const storage_genesis& genesis, const std::vector<node_id>& nodes,
  const std::map<shard_id, placement>& placed);

/// Returns ranges of equal size, in the order of the shards. Sizes differ by one at most.
[[nodiscard]] slot_map initial_slots(std::uint32_t shard_count);

} // namespace troupe::storage
