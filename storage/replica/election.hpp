/// Raft's leader election for a shard: pre-vote, vote, handover, and stepping down. *Master*,
/// *slave*, *epoch* and `lsn` are leader, follower, term and log index. A `turn` holds the
/// replica's state, output and time for one event. This file owns `at`, `voted_for`, `asking`,
/// `candidate`, `sticky_until` and `election_at` of `replica_state`.
///
/// Four rules make elections safe:
///
/// - Epoch and vote are durable before any other replica hears of them.
/// - A replica votes once in an epoch.
/// - A replica does not vote for a candidate whose log is older than its own.
/// - A replica that has heard its master recently is *sticky*: it gives no vote, not even
///   to itself. The only exception is a handover, which the master has started itself.
///
/// Pre-votes, StandPlease and random delays only make elections succeed sooner. Pre-votes
/// keep a replica with a broken link from deposing a healthy master; random delays keep
/// two candidates from splitting the votes again and again.
///
/// Source: Raft (Ongaro's thesis, sections 3.4, 3.6 and 9.6); preferring the replica with
/// the freshest log is from MHA for MySQL.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Whether a vote given now could break a master's lease. A slave is sticky for
/// `shard_timing::stick` after it has heard the master; a master is sticky for as long after the
/// last heartbeat that a majority has acknowledged.
[[nodiscard]] bool sticky(const turn& t);

/// Handles the election timer: starts a pre-vote if this replica may, or else sets the timer again.
/// @pre this replica is not the master.
void election_timeout(turn& t);

/// Brings the election forward, because the master's node is disconnected or suspected to be dead.
void on_master_suspected(turn& t);

/// Message handlers. `stand_please` asks this replica to start a pre-vote because its log is
/// fresher than the sender's. `transfer_now` is Raft's TimeoutNow.
void on(turn& t, replica_id from, const pre_vote& m);
void on(turn& t, replica_id from, const pre_vote_reply& m);
void on(turn& t, replica_id from, const vote& m);
void on(turn& t, replica_id from, const vote_reply& m);
void on(turn& t, replica_id, const stand_please&);
void on(turn& t, replica_id, const transfer_now&);

/// Ends a candidacy or mastership, and answers all clients that wait.
void step_down(turn& t);

/// Sets the election timer to a random time between one and two `election_timeout`s from now.
void restart_election_timer(turn& t);

} // namespace troupe::storage
