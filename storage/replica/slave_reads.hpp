/// Follower reads: a shard's slave (Raft follower) answers clients that accept stale rows.
///
/// The slave reads its database (*store*), which has committed records only and does not change
/// during the read. The store must first reach the newest log position that the client has seen.
/// For that, the slave waits briefly, and applies its records at once. If the slave is too far
/// behind, it refuses, and the client's node asks another replica.
/// A `turn` has the replica's state and one event's output. Owns `age` and `late` of the state.
///
/// Source: Terry and others, "Session guarantees for weakly consistent replicated data" (1994), for
/// read-your-writes and monotonic reads.
#pragma once

#include "storage/model/requests.hpp"
#include "storage/replica/reads.hpp"
#include "storage/replica/state.hpp"

#include <optional>

namespace troupe::storage {

/// Checks at the master (leader) the record that a client has seen. Returns `behind` if it is from
/// a later master, `record_lost` if a failover has lost it, and else `ok`. Level `any` is `ok`.
/// @pre this replica is the master, and the first record of its epoch (Raft term) is applied.
[[nodiscard]] answer_status
refusal_by_master(const replica_state& s, const read_terms& terms);

/// Answers, queues or refuses a read.
/// @pre this replica is not the master.
void take_slave_read(turn& t, read_request&& request);

/// Answers the waiting reads that are ready, and refuses those that have waited for too
/// long. Called after each event, before anything more is applied.
void late_reads_may_go(turn& t);

/// Returns how old the rows of a slave may be. None if it does not know, or is the master.
[[nodiscard]] std::optional<duration> age_of_rows(const replica_state& s, time_point now);

/// Fast path: answers a read of the hash slot `in` at once, if this replica is a slave. Returns
/// none if that is impossible or unsafe; the caller then sends an ordinary request. `now` must be
/// taken after the read arrived.
[[nodiscard]] std::optional<direct_reply> read_here(
  const replica_state& s, slot in, const read_terms& terms, const row_query& query,
  time_point now);

/// Answers a read that needs the disk from `rows`, a snapshot with all up to `x.at`. Thread-safe.
[[nodiscard]] answer
read_as_of(const cold_read& x, const evaluator* commands, const row_view& rows);

} // namespace troupe::storage
