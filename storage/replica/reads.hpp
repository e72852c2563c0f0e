/// Linearizable reads at a shard's master (leader), by Raft's read index or by a lease. *Beats* are
/// heartbeats, an *epoch* is a term, and the *store* is the replica's database. A `turn` holds the
/// replica's state, output and time for one event. This file owns `reads`, `read_round` and
/// `round_wanted` of `mastership`, the master's state.
///
/// A read is evaluated when it arrives, against the store with all pending changes
/// applied. So it sees the writes that came before it and none that came later. Its reply
/// is held back until two things are known:
///
/// - Everything that the reply shows is committed.
/// - No other master existed when the rows were read.
///
/// For the second, a read of level `master` waits for a round of Beats that began after
/// the read arrived. Many reads share one round. A read of level `lease` relies on the
/// promise of the voters instead. That promise is checked against a clock that was read
/// *after* the rows: if the process was suspended in between, the rows may be old.
///
/// Most reads of level `lease` need no request (`direct_reads.hpp`).
///
/// Source: Ongaro's thesis, section 6.4.
#pragma once

#include "storage/model/requests.hpp"
#include "storage/replica/state.hpp"

#include <optional>
#include <string>

namespace troupe::storage {

class rows_at_hand;

/// Evaluates a read. Returns none if a command has found a row that has expired.
[[nodiscard]] std::optional<std::string> read_rows(
  const replica_state& s, const read_request& request, const row_view& rows,
  time_point now);

/// Evaluates a read on the rows in memory, and queues its reply. Does nothing if `rows` lacks one.
/// @pre this replica is the master, and the first record of its epoch is applied.
void take_read(turn& t, const read_request& request, const rows_at_hand& rows);

/// Like `is_next_read`, for any read that a worker thread has evaluated. It answers all others.
[[nodiscard]] bool is_still_next(turn& t, const read_request& request);

/// Queues the reply of a read that a worker thread has evaluated on committed records only.
void take_reply(turn& t, const read_request& request, std::string reply);

/// Checks the lease for newly queued reads, or starts Beats.
/// @pre `t.now` was read after their rows.
void on_confirm_reads(turn& t);

/// Sends the queued replies that are now safe. Call it after each commit and acknowledged round.
/// @pre this replica is the master.
void reads_may_go(turn& t);

/// Handles an acknowledged Beat: starts the next round if reads need one, and calls `reads_may_go`.
/// @pre this replica is the master.
void rounds_advanced(turn& t);

/// Fails the reads whose deadline has passed, with `no_quorum`.
/// @pre this replica is the master.
void expire_reads(turn& t);

} // namespace troupe::storage
