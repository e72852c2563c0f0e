/// Checks each Raft message that arrives at a replica, and passes it to its handler. Only this file
/// decides which senders are accepted, and what happens when their epoch (Raft's term) differs.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Handles one message. `t` holds the replica's state, the output to fill, and the time.
///
/// A message is dropped when it is for another cluster, shard or replica, when its sender has
/// restarted since, or when this replica is quarantined (damaged, and out of service until the node
/// restarts). The sender need not be a known member: a replica that was away learns from new
/// members that they are members.
///
/// A message of an older epoch, or for another incarnation (process start) of this replica, only
/// gets a `stale` reply, which carries the current ones. Exceptions: a `stale` is never answered,
/// and pre-votes and their replies are handled in any epoch.
///
/// A newer epoch is adopted, except from a pre-vote. While this replica has recently heard its
/// leader (`sticky`), a vote request is dropped, unless the leader has started the election.
void receive(turn& t, const message& m);

} // namespace troupe::storage
