/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"
#include "storage/shards/open_replica.hpp"
#include "storage/shards/replica_observer.hpp"
#include "storage/store/memory_plan.hpp"

namespace troupe::storage {

/// What the process provides for shards.
struct shards_tools {
  store_opener open_store{};
  copy_checker check_copy{};
  replica_observer* observer = nullptr; ///< Of all replicas; may be null.
  memory_plan memory{};
  double long_ratio = 0; ///< See `replica_config`.
};

/// The node's replicas of shards. Needs `shards_tools` and `cluster::charter` in the locator;
/// publishes `shards_actor`.
[[nodiscard]] parts::part shards_part();

/// Decides where the replicas are. Needs the shards; publishes `placer_actor`.
[[nodiscard]] parts::part placement_part();

} // namespace troupe::storage
