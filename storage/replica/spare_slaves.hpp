/// Saves syncs and messages in replication: slaves (Raft followers) that a commit does not need get
/// their records in larger batches. A `turn` has the replica's state and one event's output. This
/// file owns `sparing` of `mastership` (the leader-only state), and `is_spare` of each peer.
///
/// Now and then the master *shares*: it sends all slaves all records that group commit has
/// *released*. The voters that acknowledge first complete the majority; the others are *spare*
/// until the next sharing, after `replica_config::spare_delay_max` or when a commit has taken
/// `group_delay_max`. So a stalled slave delays writes once, by that time, and a faster slave
/// replaces a slower one. A write after a pause goes to all at once.
/// Source: the "thrifty" operation of Paxos (Moraru, Andersen, Kaminsky 2013).
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Chooses the spare slaves, or shares. Call it at the end of each event, before records are sent.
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
