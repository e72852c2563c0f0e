/// Linearizable reads at the master of a shard, by Raft's read index or by a lease.
///
/// This file owns `reads`, `read_round` and `round_wanted` of `mastership`.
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
[[nodiscard]] std::optional<std::string>
read_rows(const replica_state& s, const read_request& request, const row_view& rows);

/// Evaluates a read on the rows of this master. Does nothing if they lack one.
/// @pre this replica is the master, and the first record of its epoch is applied.
void take_read(turn& t, const read_request& request, const rows_at_hand& rows);

/// Takes a read that a worker has evaluated. Its reply shows only committed records.
void take_reply(turn& t, const read_request& request, std::string reply);

/// The clock was read after the newest reads were evaluated.
void on_confirm_reads(turn& t);

/// Answers the reads that have what they wait for. Call it after each commit and each
/// acknowledged round.
/// @pre this replica is the master.
void reads_may_go(turn& t);

/// A Beat was acknowledged.
/// @pre this replica is the master.
void rounds_advanced(turn& t);

/// Answers the reads whose deadline has passed.
/// @pre this replica is the master.
void expire_reads(turn& t);

} // namespace troupe::storage
