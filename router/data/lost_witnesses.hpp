/// Proves that no client was told of a lost record (`storage/log/lost_records.hpp`).
///
/// Raft loses a committed record only if a voter forgets it. A disk can be rolled back only while
/// its node is down, and the first heartbeat of the record's master would reveal that. So if all
/// other voters have been running since that master's epoch, a lost record was never committed.
/// It was then never acknowledged, unless its `ack` needs less than a majority.
///
/// The proof needs nothing from the memory of the former master, so it holds after a power cut.
#pragma once

#include "storage/replica/status.hpp"

#include <functional>
#include <optional>
#include <span>
#include <vector>

namespace troupe::router {

/// A Redis database whose writes have not waited for a majority at some time.
struct weak_database {
  std::optional<slot> home; ///< None: it spans all slots.
  storage::ack_mode ack = storage::ack_mode::async;

  friend bool operator==(const weak_database&, const weak_database&) = default;
};

/// Returns all that the node has known since its start. It is published in the locator.
using weak_databases_source = std::function<std::vector<weak_database>()>;

/// What a node says of its replica of a shard. See `storage::replica_status`.
struct loss_witness {
  replica_id replica;
  std::optional<epoch> running_since;
  lsn config_at;
  std::vector<weak_database> weak{};
  storage::position last_lost{}; ///< The node's latest lost record of the shard.
};

/// Whether the records from `first` on were never committed. `own` is the replica that lost them.
[[nodiscard]] bool were_never_committed(
  const storage::position& first, const storage::replica_status& own,
  std::span<const loss_witness> witnesses);

/// Whether all members have answered, and no node has lost a record after `last`. Such a record may
/// have overwritten or deleted what the earlier ones wrote.
[[nodiscard]] bool is_latest_loss(
  const storage::position& last, const storage::replica_status& own,
  std::span<const loss_witness> witnesses);

/// Whether a write is acknowledged only after its commit. Pass its slot if it changes Redis keys.
[[nodiscard]] bool has_awaited_commit(
  std::optional<slot> redis_slot, const storage::replica_status& own,
  std::span<const loss_witness> witnesses);

} // namespace troupe::router
