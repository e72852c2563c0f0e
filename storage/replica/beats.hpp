/// Raft's heartbeats (*Beats*) from a shard's master (leader) to its slaves (followers), with
/// leases. A *round* is one numbered Beat to every member. A `turn` holds
/// the replica's state, output and time for one event.
///
/// By acknowledging a round, a member promises to elect no other master for a while. The promise
/// counts from when the round was *sent*, the only start that the master can rely on.
///
/// All functions but `on` require that this replica is the master. This file
/// owns `round`, `sent_at` and `beat_at` of `mastership` (the master's state), and `acked_round`
/// and `acked_sent_at` of its peers.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Sends a round of Beats. `for_read` says that a read waits for the acknowledgements.
void send_beats(turn& t, bool for_read);

/// Message handlers: a slave acknowledges a Beat, and the master notes the acknowledgement.
void on(turn& t, replica_id from, const beat& m);
void on(turn& t, replica_id from, const beat_ack& m);

/// Returns when the newest round was sent that a majority of the voters has acknowledged.
/// The master counts as a voter that has acknowledged everything up to `now`. Returns
/// `time_point::min()` when no round has a majority yet.
[[nodiscard]] time_point majority_heard(const replica_state& s, time_point now);

/// Returns the number of the newest round that a majority has acknowledged.
[[nodiscard]] std::uint64_t majority_round(const replica_state& s);

/// Whether a majority has acknowledged a round of the last `election_timeout`, or the master was
/// elected within that time. A master that is not fresh must not take writes.
[[nodiscard]] bool is_fresh(const replica_state& s, time_point now);

/// Whether the voters' promise not to elect another master still holds. While it does,
/// the master may answer reads alone.
[[nodiscard]] bool lease_valid(const replica_state& s, time_point now);

/// Returns when the lease ends unless more Beats are acknowledged.
[[nodiscard]] time_point lease_end(const replica_state& s);

/// Runs the master's timers: sends the next Beat, tries the next slave when a handover is late, and
/// steps down when the majority is silent or the local disk does not sync or read.
void master_tick(turn& t);

/// Returns when `master_tick` must be called next.
[[nodiscard]] time_point next_master_tick(const turn& t);

} // namespace troupe::storage
