/// Raft's leader election for a shard: pre-vote, vote, handover, and stepping down. *Master*,
/// *slave*, *epoch* and `lsn` are leader, follower, term and log index. A `turn` holds the
/// replica's state, output and time for one event. This file owns `at`, `voted_for`, `asking`,
/// `candidate`, `sticky_until`, `election_at` and `backoff` of `replica_state`.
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
/// Elections that fail back off: each further ballot gets more time, and the replicas of a node
/// take turns (`election_turns.hpp`). Pre-votes never slow down otherwise, because only they
/// notice that a partition has healed.
///
/// Source: Raft (Ongaro's thesis, sections 3.4, 3.6 and 9.6); preferring the replica with
/// the freshest log is from MHA for MySQL.
#pragma once

#include "storage/replica/state.hpp"

#include <string>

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
void on(turn& t, replica_id, const transfer_now& m);

/// Ends a candidacy or mastership, and answers all clients that wait. `why` is for people.
void step_down(turn& t, std::string why);

/// Reports that the shard has had its present master from `since` on. One that lasts ends the
/// back-off of elections.
void master_is_known(turn& t, time_point since);

/// Reports a message of a peer. If the peer has returned, failed ballots and handovers are forgotten.
void peer_is_heard(turn& t, replica_id from, bool has_restarted);

/// Sets the election timer to a random time between one and two `election_timeout`s from now.
void restart_election_timer(turn& t);

} // namespace troupe::storage
