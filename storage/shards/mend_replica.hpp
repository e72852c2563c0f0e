/// Repairs the logs and databases (*stores*) of a node's Raft replicas, before the node opens them.
///
/// All functions block on the disk, and must be repeated after a crash. They fail only if the
/// operating system refuses: what they cannot repair stays damaged. docs/operate/damage.md
/// describes the cases.
#pragma once

#include "storage/log/replica_files.hpp"
#include "storage/model/store.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace troupe::storage {

/// An operator creates this file in the data directory to let `accept_loss` run once.
inline constexpr auto accept_loss_name = "ACCEPT_LOSS";

struct node_files {
  disk* files = nullptr;
  node_log_ptr log;
  std::string shards_folder;
  store_opener open_store;
};

/// What was done, one sentence for each repair.
using repairs = std::vector<std::string>;

/// Repairs damage that has lost no data: a missing file CURRENT_DB (which names the store), and
/// corrupt log records that the store has already applied.
[[nodiscard]] expected<repairs> mend_replica(const node_files& in, const identity& who);

struct remnants {
  std::size_t replica_count = 0; ///< Replicas that still have files.
  /// Shards whose first record, which names the members, is in neither store nor log. These shards
  /// cannot elect a leader, even after `accept_loss`.
  std::vector<shard_id> empty;
};

/// Finds out what `accept_loss` could keep. Changes no log and no damage marker.
[[nodiscard]] expected<remnants>
find_remnants(const node_files& in, const cluster_id& cluster);

/// Lets each damaged replica continue with what is left of it. It may lack acknowledged writes,
/// and may have forgotten votes. Records behind a gap go to `lost+found`.
[[nodiscard]] expected<repairs>
accept_loss(const node_files& in, const cluster_id& cluster, wall_point now);

} // namespace troupe::storage
