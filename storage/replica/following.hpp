/// Raft's log replication at a slave (follower): it subscribes to the log of its master (leader),
/// appends, acknowledges, and truncates records that the master lacks. An *epoch* is a term. A
/// `turn` holds the replica's state, output and time for one event. A *quarantined* replica is out
/// of service.
///
/// This file owns `stream`, `verified` and `known_master` of `replica_state`, and the end of a
/// slave's log. A slave never acknowledges more than min(`verified`, `durable`): records after
/// `verified` may be another master's, and records after `durable` may be lost in a power failure.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Notes that the master of this epoch is alive: ends any candidacy, restarts the election timer,
/// and withholds votes for `shard_timing::stick`. @pre this replica is not the master.
void follow(turn& t, replica_id master);

/// Asks the master to stream its log, unless a request of the last 3 heartbeats is still pending.
/// @pre a master is known.
void subscribe_unless_open(turn& t);

/// Message handlers: `ship` appends records; `diverged` truncates the log and subscribes again.
void on(turn& t, replica_id from, const ship& m);
void on(turn& t, replica_id from, const diverged& m);

/// Tells the master how much of its log is on this replica's disk. With `asks_commit`, the
/// master answers with its commit position.
void acknowledge(turn& t, bool asks_commit = false);

/// Tells the master to resume a stream that flow control has paused, if there is capacity again.
void reopen_stream(turn& t);

/// Quarantines this replica if its log ends before `acked`, which it has acknowledged to the
/// master of this epoch. Returns whether it did.
[[nodiscard]] bool quarantine_if_rolled_back(turn& t, lsn acked);

/// Quarantines this replica if it has committed records after `common`, the last one shared with
/// the master. Those get saved, because they may be nowhere else. Returns whether it did.
[[nodiscard]] bool quarantine_if_diverged(turn& t, const position& common);

} // namespace troupe::storage
