/// Decides which writes a shard's replica accepts when disks are nearly full. An `effect` puts or
/// deletes one stored row. A `turn` holds the replica's state, output and time for one event.
///
/// Slaves (Raft followers) report their disk level (ample, low or exhausted) in each heartbeat
/// reply. The master (leader) takes a write only if a majority has free space for it, so one full
/// disk stops nothing. A slave with an exhausted disk pauses before the first record that adds
/// data. A master without space hands over to another replica (`replica::set_reluctant`).
/// This file owns the state fields `disk`, `stream.lacks_room` and `peer::disk`.
#pragma once

#include "storage/replica/state.hpp"

#include <vector>

namespace troupe::storage {

/// Whether the changes only delete rows, apart from a few small rows that keep count of them, or
/// are marked as a removal.
[[nodiscard]] bool only_deletes(const std::vector<effect>& changes);

/// Appends `removal_mark()`, by which slaves with full disks accept the write, if the command only
/// removes data or the rows get smaller. `commands` judges the command `what`; either may be null.
/// `rows` are those before the write, and `in` is its hash slot.
void mark_if_removal(
  std::vector<effect>& changes, const evaluator* commands, const command* what, slot in,
  const row_view& rows);

/// Whether the changes add data. Shortening a row or changing its expiry does not.
[[nodiscard]] bool
adds_data(const std::vector<effect>& changes, slot in, const row_view& rows);

/// Whether any replica's disk is low or exhausted. @pre this replica is the master.
[[nodiscard]] bool is_any_disk_short(const turn& t);

/// Returns the level of the fullest disk that the master needs for a majority.
/// @pre this replica is the master.
[[nodiscard]] disk_level level_of_majority(const turn& t);

/// Returns `ok` if the master has room for the changes, or else the answer to their client.
/// `adds` is the result of `adds_data`.
[[nodiscard]] answer_status
room_for(const turn& t, const std::vector<effect>& changes, bool adds);

/// Whether a slave has room for the record.
[[nodiscard]] bool has_room_for(const replica_state& s, const record& x);

/// Whether a slave accepts the new record `x`; frees no space. Without room, it spends a small
/// allowance on uncommitted records: the master may have appended them before it heard of this
/// disk, and no later delete could commit without them.
[[nodiscard]] bool makes_room_for(replica_state& s, const record& x, lsn masters_commit);

/// Whether the log stops keeping records for a slave, because the space is needed more. The
/// slave then gets a copy of the store when it can go on.
[[nodiscard]] bool gives_up_records_for(const turn& t, const peer& slave);

/// Notes the level of the local disk, and resumes replication if there is space again.
void on_disk_level(turn& t, disk_level level);

} // namespace troupe::storage
