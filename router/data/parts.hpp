/// The parts of a node that route requests to shards, and let operators manage slots and nodes.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Finds the master of each key. Publishes `data_router_actor`, `data_client_actor`,
/// `snapshot_cell*` and `session_table*`.
[[nodiscard]] parts::part data_part();

/// Moves slots between shards, and adds shards.
[[nodiscard]] parts::part slots_part();

/// Lists the lost records of shards, and writes their content again.
[[nodiscard]] parts::part lost_records_part();

/// Growing, shrinking and repairing the cluster: which nodes may hold replicas.
[[nodiscard]] parts::part operations_part();

} // namespace troupe::router
