/// Raft's commit rule for a shard: commits records, answers their writes, and applies them to the
/// *store* (the replica's database). *Master*, *slave*, *epoch* and `lsn` are leader, follower,
/// term and log index. A `turn` holds the replica's state, output and time for one event. This file
/// owns `commit`, `applying`, `applied`, `apply_at` and `apply_intervals` of `replica_state`.
///
/// A master commits a record when a majority of the configured voters has it on disk and the record
/// is of the master's own epoch. A majority is not enough for a record of an older epoch: a
/// candidate of an epoch in between could still be elected and overwrite it (Raft, section 5.4.2).
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Commits as far as a majority has the log on disk, and answers writes whose `ack_mode` is met.
/// @pre this replica is the master.
void advance_commit(turn& t);

/// Adopts the master's commit index `theirs`, as far as the local log is known to match its log.
void learn_commit(turn& t, lsn theirs);

/// Hands committed records to the store, one batch at a time, when there are many or when
/// they have waited long enough. Only records that are on the own disk are handed over: the
/// store may become durable at any time, and must not be ahead of the log.
void apply_more(turn& t);

/// Returns the bytes of the committed records that are not applied yet.
[[nodiscard]] std::size_t unapplied_bytes(const replica_state& s);

/// Handles the store's report that it has applied all records up to `seq`.
void on_applied(turn& t, lsn seq);

/// Handles the report that the log is on disk up to `seq`. `cut` says how often the log had been
/// truncated when the sync began; a sync from before a truncation is ignored.
void on_synced(turn& t, std::uint64_t cut, lsn seq);

/// Allows deleting the log prefix that all replicas have and that the local store has flushed. If
/// the log is too large, all flushed records may go; slaves that lack them then get a snapshot.
void release_more(turn& t);

} // namespace troupe::storage
