/// Lets the slaves that a commit does not need get their records in larger batches.
///
/// This file owns `sparing` of `mastership`, and `is_spare` of each peer.
///
/// Now and then a master *shares*: it ships all released records to all slaves. The voters that
/// acknowledge them first complete its majority, and the others are *spare* until it shares
/// again. It does so after `replica_config::spare_delay_max`, or when a commit has taken
/// `group_delay_max`. So a slave that stalls delays the writes once, by that time, and a slower
/// slave is replaced by a faster one. A write after a pause goes to all at once.
/// Source: the "thrifty" operation of Paxos (Moraru, Andersen, Kaminsky 2013).
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Chooses the spare slaves, or shares. Called at the end of each event, before records are shipped.
/// @pre this replica is the master.
void spare_slaves(turn& t);

/// Ships all released records to all slaves, and keeps doing so for a second. Call it when a client
/// waits for a slave, because that client will probably wait again.
/// @pre this replica is the master.
void await_all_slaves(turn& t);

/// Returns the last record that may be shipped to `p`.
[[nodiscard]] inline lsn last_for(const mastership& m, const peer& p) {
  return p.is_spare ? m.sparing.shared : m.group.released;
}

} // namespace troupe::storage
