/// The part of a master in moving slots: it exports their data, and logs the steps.
///
/// A shard stops serving slots when `freeze` is appended, and begins when `own` or `thaw` is
/// applied. In between, their requests wait at the master. So they keep their order, which
/// they would not if each were refused and repeated by itself.
///
/// This file owns `moving` and `exporting` of `mastership`. Source:
/// docs/internals/decisions/0017.
#pragma once

#include "storage/model/requests.hpp"
#include "storage/replica/state.hpp"

namespace troupe::storage {

void on_move_request(turn& t, move_request&& request);

/// Whether requests for the slot must wait for the decision about a move.
[[nodiscard]] bool is_moving(const replica_state& s, slot x);

/// Whether the shard serves the slot.
[[nodiscard]] bool owns(const replica_state& s, slot x);

/// Answers the step that was waited for, if it is applied now.
/// @pre this replica is the master.
void step_may_end(turn& t);

/// Drops applied records from memory. Keeps those that an export or a slave still needs,
/// within the limits of `replica_config`.
void evict_records(turn& t);

/// Answers an export that reads the store. `rows` is a snapshot with at least the records up to `at`.
[[nodiscard]] answer
export_rows(const move_request& request, const position& at, const row_view& rows);

} // namespace troupe::storage
