/// What a shard's master (Raft leader) does to migrate hash slots to or from another shard: it
/// exports their data, and logs the steps. Source: docs/internals/decisions/0017.
/// A shard stops serving slots when the step `freeze` is appended, and begins when `own` (commit)
/// or `thaw` (abort) is applied. In between, their requests wait at the master, because retries
/// would reorder them. A `turn` has the replica's state and one event's output. This file owns
/// `moving`, `later_pages` and `exporting` of `mastership`, the leader-only state.
#pragma once

#include "storage/model/requests.hpp"
#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Handles a request of the move's coordinator: to prepare, to export a page, or to log a step.
void on_move_request(turn& t, move_request&& request);

/// Whether requests for the slot must wait for the decision about a move.
[[nodiscard]] bool is_moving(const replica_state& s, slot x);

/// Whether the shard serves the slot.
[[nodiscard]] bool owns(const replica_state& s, slot x);

/// Answers the coordinator for each step that is applied now. Call it after each batch.
/// @pre this replica is the master.
void step_may_end(turn& t);

/// Drops applied records from memory. Keeps those that an export or a slave still needs,
/// within the limits of `replica_config`.
void evict_records(turn& t);

/// Returns a page of exported rows, or a census. `rows` is a snapshot with at least the log up to `at`.
[[nodiscard]] answer
export_rows(const move_request& request, const position& at, const row_view& rows);

} // namespace troupe::storage
