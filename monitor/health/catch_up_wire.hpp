/// Extracts from the reply of the rpc `shards` how far this node's replicas have caught up.
#pragma once

#include "monitor/health/catch_up.hpp"
#include "storage/shards/admin.pb.h"

#include <string>
#include <vector>

namespace troupe::monitor {

/// `own_name` is the name of this node.
[[nodiscard]] std::vector<seen_shard>
seen_shards(const storage::v1::ShardsQuery::Reply& x, const std::string& own_name);

} // namespace troupe::monitor
