/// Raft's log replication: the master (leader) sends records to each slave (follower) in Ship
/// (AppendEntries) messages, as far as the slave's *credit* (flow-control window) allows. Records
/// come from memory, or from disk for a slave that is far behind.
/// A `turn` has the replica's state and one event's output. Owns each peer's `stream` and `match`.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Handle a slave's request for a stream of records, and its acknowledgement of records.
void on(turn& t, replica_id from, const subscribe& m);
void on(turn& t, replica_id from, const ship_ack& m);

/// Sends each slave as much as it gives credit for.
/// @pre this replica is the master.
void ship_all(turn& t);

/// Resends what a slave has not acknowledged for 3 heartbeats although it answers them: records or
/// acknowledgement were lost. A slave that has stopped its stream gets an empty Ship instead, and
/// answers with its credit. A learner without a stream also gets an empty Ship, which makes it
/// subscribe. @pre this replica is the master.
void resend_if_stuck(turn& t, replica_id to);

/// Reports that the log up to `base` was deleted. Slaves that need those records get a snapshot.
void on_released(turn& t, lsn base);

/// Ships the records that were read from disk for a slave's stream.
void on_log_was_read(
  turn& t, const log_read& asked, const std::vector<record_ptr>& records);

} // namespace troupe::storage
