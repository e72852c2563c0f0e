/// Raft's InstallSnapshot (Ongaro's thesis, section 5): a slave (follower) gets a *copy* or
/// *checkpoint* of the database (*store*), because the master's log lacks the records that it
/// needs.
///
/// The replica's actor fetches the copy. Meanwhile the slave answers heartbeats and votes, but
/// leaves its log unchanged, so the copy replaces no new record. Then log and store are replaced in
/// one step. A copy has only applied records, so it never takes back a commit.
/// A `turn` has the replica's state and one event's output. Owns `replica_state::copying`.
#pragma once

#include "storage/model/store.hpp"
#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Starts fetching a copy, because the master `from` no longer has this slave's next records.
void on(turn& t, replica_id from, const needs_checkpoint& m);

/// Accepts the complete copy for installation, unless this replica no longer needs it.
void on_checkpoint_arrived(turn& t, const checkpoint_offer& x);

/// Abandons the resync after a failed fetch.
void on_checkpoint_failed(turn& t);

/// Continues from the copy's state `x`, after the actor has replaced log and store.
void on_checkpoint_installed(turn& t, applied_state&& x);

/// Asks the actor to install the accepted copy, unless the store is still applying records. So call
/// it again after each applied batch. Does nothing without such a copy.
void install_if_idle(turn& t);

} // namespace troupe::storage
