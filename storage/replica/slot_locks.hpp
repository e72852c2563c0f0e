/// Locks a hash slot at a shard's master (Raft leader) while a worker thread runs a command too
/// slow for the replica's thread. A `turn` has the replica's state and one event's output.
/// Such a command goes through three stages:
///
/// 1. It waits until the database (*store*) has all changes of the slot.
/// 2. A worker evaluates it on a snapshot of the store (`long_job.hpp`).
/// 3. Its record is appended, and enters the row cache a part at a time. It is not committed
///    before that ends, so no direct read sees half of it.
///
/// Meanwhile none of the slot's rows expires, *direct* reads (of the cache, by other threads) see
/// the former rows, and other requests for the slot wait in order. Only the replica's actor limits
/// their number, because a refused one would be overtaken. A repeated write then finds the record
/// of the first. Loss of leadership, a move of the slot and the request's deadline abort the first
/// two stages. This file owns `locks` of `mastership`, the leader-only state.
#pragma once

#include "storage/replica/long_job.hpp"
#include "storage/replica/state.hpp"

#include <optional>

namespace troupe::storage {

[[nodiscard]] inline bool is_locked(const mastership& m, slot in) {
  return !m.locks.empty() && m.locks.contains(in);
}

/// Whether a worker can evaluate the request: it must hold a `command` that is not a scan.
[[nodiscard]] bool suits_worker(const client_request& request);

/// Locks the request's slot and begins stage 1. @pre `suits_worker`, and the slot is not locked.
void lock_slot(turn& t, client_request&& request);

/// Queues the request until its slot is unlocked. @pre the slot is locked.
void wait_for_lock(turn& t, client_request&& request);

/// Takes a worker's result. `result` is empty if the workers have refused the job, which then keeps
/// its lock and is offered again, so that no later request overtakes it.
void on_job_ended(turn& t, const long_job& job, std::optional<job_result> result);

/// Advances each lock. Call it at the end of each event, and at the latest at the returned time.
/// @pre this replica is the master.
time_point advance_locks(turn& t);

/// Returns the last log index that may be committed: the one before any record in stage 3.
[[nodiscard]] lsn last_whole_record(const replica_state& s);

/// Drops the locks of `slots`. Their requests start over when the slots are served again.
/// @pre no lock is in the third stage.
void forget_locks(mastership& m, const slot_range& slots);

} // namespace troupe::storage
