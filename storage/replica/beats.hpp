/// Raft's heartbeats (*Beats*), with which the master of a shard proves that it is still the
/// leader.
///
/// A Beat goes to every member, and its acknowledgement tells the master when that member
/// last promised to follow it. This file owns `round`, `sent_at` and `beat_at` of
/// `mastership`, and `acked_round` and `acked_sent_at` of its peers.
///
/// An acknowledgement counts from the time at which its round was *sent*. After that time
/// the voter may have made a promise to another replica.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Sends a round of Beats to all members. `for_read` says that a read waits for the
/// acknowledgements.
/// @pre this replica is the master.
void send_beats(turn& t, bool for_read);

void on(turn& t, replica_id from, const beat& m);
void on(turn& t, replica_id from, const beat_ack& m);

/// Returns when the newest round was sent that a majority of the voters has acknowledged.
/// The master counts as a voter that has acknowledged everything up to `now`. Returns
/// `time_point::min()` when no round has a majority yet.
/// @pre this replica is the master.
[[nodiscard]] time_point majority_heard(const replica_state& s, time_point now);

/// Returns the number of that round.
/// @pre this replica is the master.
[[nodiscard]] std::uint64_t majority_round(const replica_state& s);

/// Whether a majority has acknowledged a round of the last `election_timeout`, or the
/// mastership is younger than that. A master that is not fresh must not take writes.
/// @pre this replica is the master.
[[nodiscard]] bool is_fresh(const replica_state& s, time_point now);

/// Whether the voters' promise not to elect another master still holds. While it does,
/// the master may answer reads alone.
/// @pre this replica is the master.
[[nodiscard]] bool lease_valid(const replica_state& s, time_point now);

/// Returns when the lease ends unless more Beats are acknowledged.
/// @pre this replica is the master.
[[nodiscard]] time_point lease_end(const replica_state& s);

/// Does what is due: sends the next Beat, tries the next slave when a handover is late,
/// and gives the mastership up when the majority is silent or the own disk does not sync.
/// @pre this replica is the master.
void master_tick(turn& t);

/// Starts a handover of the mastership to `to`, or to the best slave when `to` is none.
/// If the chosen slave is late, the next best one is tried. Until it is over, writes are
/// answered with Busy: for one `election_timeout` per slave at most.
void start_transfer(turn& t, std::optional<replica_id> to);

/// Sends TransferNow once the successor has the whole log.
/// @pre this replica is the master.
void advance_transfer(turn& t);

/// Returns when `master_tick` must be called next.
/// @pre this replica is the master.
[[nodiscard]] time_point next_master_tick(const turn& t);

} // namespace troupe::storage
