/// Factories for a node's parts (modules) that route requests to shards and administer the shards.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Routes reads and writes to the master of each key's shard. Offers other parts
/// `data_router_actor`, `data_client_actor`, `snapshot_cell*` and `session_table*`.
[[nodiscard]] parts::part data_part();

/// Moves hash slots between shards, and adds shards.
[[nodiscard]] parts::part slots_part();

/// Lets operators list and replay the writes that a failover has cut from a shard's log.
[[nodiscard]] parts::part lost_records_part();

/// Lets operators grow, shrink and repair the cluster, by setting which nodes may hold replicas.
[[nodiscard]] parts::part operations_part();

} // namespace troupe::router
