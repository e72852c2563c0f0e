/// Reads that slaves may answer, because the client accepts rows that are not the newest.
///
/// A slave answers with the rows of its store, which has committed records only. First the
/// store must show what the client has seen before: a position that names the newest such
/// record. For that, the slave waits for a moment, and applies at once what it has. If it is
/// too far behind, it says so, and the client's node asks another replica.
///
/// A slave reads only while its store does not change, so all rows are of the same moment.
/// This file owns `age` and `late` of `replica_state`.
///
/// Source: Terry and others, "Session guarantees for weakly consistent replicated data"
/// (1994), for reading one's own writes and never going back.
#pragma once

#include "storage/model/requests.hpp"
#include "storage/replica/reads.hpp"
#include "storage/replica/state.hpp"

#include <optional>

namespace troupe::storage {

/// Returns `ok` if a master may answer a read with these terms.
/// @pre this replica is the master, and the first record of its epoch is applied.
[[nodiscard]] answer_status
refusal_by_master(const replica_state& s, const read_terms& terms);

/// Handles a read for slaves.
/// @pre this replica is not the master.
void take_slave_read(turn& t, read_request&& request);

/// Answers the waiting reads that are ready, and refuses those that have waited for too
/// long. Called after each event, before anything more is applied.
void late_reads_may_go(turn& t);

/// Returns how old the rows of a slave may be. None if it does not know, or is the master.
[[nodiscard]] std::optional<duration> age_of_rows(const replica_state& s, time_point now);

/// Answers a read at once, if this replica is a slave. `now` was read after the request had
/// come. Returns none if this is not possible, or not certain to be right: the caller then
/// makes a request.
[[nodiscard]] std::optional<direct_reply> read_here(
  const replica_state& s, slot in, const read_terms& terms, const row_query& query,
  time_point now);

/// Answers a cold read from `rows`, a snapshot that shows everything up to `x.at`. May be
/// called on any thread.
[[nodiscard]] answer
read_as_of(const cold_read& x, const evaluator* commands, const row_view& rows);

} // namespace troupe::storage
