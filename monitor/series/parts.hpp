/// The parts of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::monitor {

/// Writes the metrics of the node to the shards, and shows those of all nodes over time.
/// Publishes `series_actor` and `series_reader_actor`.
[[nodiscard]] parts::part series_part();

/// Shows the calls of all services in the cluster, from the same metrics.
[[nodiscard]] parts::part usage_part();

} // namespace troupe::monitor
