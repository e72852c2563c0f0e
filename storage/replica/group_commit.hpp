/// Group commit: lets the writes to a shard share the syncs and messages that commit them. *Master*
/// and *slave* are Raft's leader and follower. A `turn` holds the replica's state, output and time
/// for one event. This file owns `group` and `expected` of `mastership`, the master's state.
///
/// A record is *released* when it may go to the disk and to the slaves. While released records
/// are not committed, a master gathers new ones, and then releases them together. So under
/// load, one sync on each replica serves many writes. A write to an idle shard is not held, and
/// no record waits for longer than `replica_config::group_delay_max`.
/// Source: Nagle's algorithm (RFC 896), with the commit as acknowledgement.
///
/// Clients that wait for each answer would so form two groups, which take turns. Therefore, after
/// the commit of n records, the next group waits for n more, or for as long as that commit has
/// taken. If such waits gain little, most commits go without one.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Makes the next `release_group` release all gathered records, without waiting for a commit.
/// @pre this replica is the master.
void release_soon(turn& t);

/// Releases the gathered records if it is time, or else marks their disk write as deferrable.
/// Called at the end of each event, before records are shipped.
/// @pre this replica is the master.
void release_group(turn& t);

} // namespace troupe::storage
