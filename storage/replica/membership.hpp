/// Raft's membership changes: how replicas join and leave a shard, one at a time. A `turn` holds
/// the replica's state, output and time for one event.
///
/// The catalog (cluster metadata) says which members a shard should have. The master (leader) gets
/// there in single steps, each a CONFIG record in the log: it adds a member as a learner, makes it
/// a voter when it has caught up, or removes one. The majorities of two successive CONFIGs always
/// have a voter in common, so there are never two masters in one epoch (term).
///
/// A CONFIG applies as soon as it is appended. If it is cut off, the one before it applies
/// again. This file owns `wanted` of `replica_state`, and the keys of `mastership::peers`.
///
/// Source: Ongaro's thesis, section 4, with the correction of 2015: a master first commits a
/// record of its own epoch.
#pragma once

#include "storage/replica/state.hpp"

#include <functional>
#include <optional>

namespace troupe::storage {

/// Returns the CONFIG after the next step; none if nothing is to be done, or if it must wait.
/// Voters are only removed when all wanted voters are voters. `self` is never removed.
[[nodiscard]] std::optional<shard_config> next_config(
  const shard_config& now, const wanted_members& wanted, replica_id self,
  const std::function<bool(replica_id)>& has_caught_up);

/// Stores `x` as the goal of `advance_members`, if its version is newer than the known one.
void on_members_wanted(turn& t, const wanted_members& x);

/// Takes the next step if the last one is committed. A master that is no longer wanted as a voter
/// transfers the leadership first. Called with each heartbeat.
/// @pre this replica is the master.
void advance_members(turn& t);

/// Appends a CONFIG, which applies from now on.
/// @pre this replica is the master, and its last CONFIG is committed.
void change_config(turn& t, shard_config next);

/// Whether the epoch's first record and the last CONFIG are committed, and no handover runs.
/// @pre this replica is the master.
[[nodiscard]] bool may_change_config(const turn& t);

} // namespace troupe::storage
