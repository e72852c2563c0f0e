/// How a slave gets a copy of the store, because the log of its master no longer has the
/// records that it needs.
///
/// The host fetches the copy. Meanwhile the slave changes nothing in its log, so no record
/// is appended that the copy would have to replace. It still answers Beats, and it still
/// votes. When the copy is complete, log and store are replaced in one step. This file owns
/// `copying` of `replica_state`.
///
/// Source: Raft's InstallSnapshot (Ongaro's thesis, section 5). A copy has only applied
/// records, so it never takes back anything that is committed.
#pragma once

#include "storage/model/store.hpp"
#include "storage/replica/state.hpp"

namespace troupe::storage {

/// The master no longer has the next records of this slave.
void on(turn& t, replica_id from, const needs_checkpoint& m);

/// The copy is complete. It is installed unless this replica has no use for it any more.
void on_checkpoint_arrived(turn& t, const checkpoint_offer& x);

void on_checkpoint_failed(turn& t);

/// Log and store were replaced.
void on_checkpoint_installed(turn& t, applied_state&& x);

/// Lets the host replace log and store, once the store applies nothing any more.
void install_if_idle(turn& t);

} // namespace troupe::storage
