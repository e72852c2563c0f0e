/// Checks each Raft message that arrives at a replica, and passes it to its handler. Only this file
/// decides which senders are accepted, and what happens when the sender's epoch is older or newer.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Handles one message.
///
/// A message is dropped when it is for another cluster, shard or replica, when its sender
/// has restarted since, or when this replica is quarantined (damaged, and out of service
/// until the node restarts). The sender need not be in the own CONFIG: a replica that was
/// away learns from new members that they are members.
///
/// A message of an older epoch, or for another incarnation of this replica, is answered
/// with `stale` and not handled. Exceptions: a `stale` is never answered, and pre-votes
/// and their replies are handled in any epoch.
///
/// A newer epoch is adopted, except from a pre-vote. While this replica is sticky (see
/// `election.hpp`), a vote is dropped, unless the master has started the election.
void receive(turn& t, const message& m);

} // namespace troupe::storage
