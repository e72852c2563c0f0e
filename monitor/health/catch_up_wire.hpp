/// Prepares the input of the health check that a restarted node's replicas have caught up.
#pragma once

#include "monitor/health/catch_up.hpp"
#include "storage/shards/admin.pb.h"

#include <string>
#include <vector>

namespace troupe::monitor {

/// Extracts from a `shards` RPC reply the commit positions of each master and of node `own_name`.
[[nodiscard]] std::vector<seen_shard>
seen_shards(const storage::v1::ShardsQuery::Reply& x, const std::string& own_name);

} // namespace troupe::monitor
