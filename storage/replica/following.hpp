/// Raft's log replication at a follower. A slave follows its master's log: it subscribes, appends,
/// acknowledges, and cuts off records that the master does not have.
///
/// This file owns `stream`, `verified` and `known_master` of `replica_state`, and the end
/// of a slave's log.
///
/// A slave never acknowledges more than min(`verified`, `durable`). Records behind
/// `verified` may be those of another master, and records behind `durable` may be lost in
/// a power failure.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Notes that the master of this epoch is alive.
void follow(turn& t, replica_id master);

/// Asks the master for its log, unless it was asked within the last 3 beats.
/// @pre a master is known.
void subscribe_unless_open(turn& t);

void on(turn& t, replica_id from, const ship& m);
void on(turn& t, replica_id from, const diverged& m);

/// Tells the master how much of its log is on this replica's disk. With `asks_commit`, the
/// master answers with its commit position.
void acknowledge(turn& t, bool asks_commit = false);

/// Lets the master go on after its stream was stopped, if there is room again.
void reopen_stream(turn& t);

/// Quarantines this replica if its log ends before `acked`, which it has acknowledged to the
/// master of this epoch. Returns whether it did.
[[nodiscard]] bool quarantine_if_rolled_back(turn& t, lsn acked);

/// Quarantines this replica if the master's log lacks records that this replica has committed. The
/// host saves them, because they may be nowhere else.
[[nodiscard]] bool quarantine_if_diverged(turn& t, const position& common);

} // namespace troupe::storage
