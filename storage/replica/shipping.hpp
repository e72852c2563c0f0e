/// Raft's log replication at the leader: how a master sends its log to the slaves.
///
/// This file owns `stream` and `match` of each peer. New records and old ones take the
/// same path: batches are sent as long as the slave gives credit. They come from memory,
/// or from disk for a slave that is far behind.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

void on(turn& t, replica_id from, const subscribe& m);
void on(turn& t, replica_id from, const ship_ack& m);

/// Sends each slave as much as it gives credit for.
/// @pre this replica is the master.
void ship_all(turn& t);

/// Sends again what a slave has not acknowledged for 3 beats although it answers Beats:
/// the records or the acknowledgement were lost. A slave that has stopped its stream gets
/// an empty Ship instead. Its answer has the current credit. A learner without a stream
/// also gets an empty Ship, which makes it subscribe.
/// @pre this replica is the master.
void resend_if_stuck(turn& t, replica_id to);

/// The log on disk now begins behind `base`. Slaves that need earlier records get a copy of
/// the store instead.
void on_released(turn& t, lsn base);

/// The host has read records from disk for a stream.
void on_log_was_read(
  turn& t, const log_read& asked, const std::vector<record_ptr>& records);

} // namespace troupe::storage
