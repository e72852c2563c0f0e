#include "monitor/health/catch_up_wire.hpp"

#include <algorithm>

namespace troupe::monitor {

namespace {

void take_own_replica(const storage::v1::ReplicaRow& x, seen_shard& result) {
  // A former node of this name has the same name in the rows until it is declared dead.
  const auto is_first = !result.is_here;
  result.is_here = true;
  const auto votes = x.voter() && (x.progress().empty() || x.progress() == "leaving");
  result.own_commit.reset();
  if (is_first && votes && x.has_commit() && x.has_durable())
    result.own_commit = std::min(x.commit(), x.durable());
}

seen_shard seen_shard_of(const storage::v1::ShardRow& row, const std::string& own_name) {
  auto result = seen_shard{.shard = row.shard()};
  for (const auto& x : row.replicas()) {
    // Only a replica itself reports its commit.
    if (!x.has_commit() && (x.state() == "alive" || x.state() == "suspect"))
      result.has_silent_replica = true;
    if (row.has_master() && x.node() == row.master() && x.has_commit())
      result.master_commit = x.commit();
    if (x.node() == own_name)
      take_own_replica(x, result);
    else if (x.node().starts_with(own_name + " ("))
      result.has_lost_replica = true;
  }
  return result;
}

} // namespace

std::vector<seen_shard>
seen_shards(const storage::v1::ShardsQuery::Reply& x, const std::string& own_name) {
  auto result = std::vector<seen_shard>{};
  for (const auto& row : x.shards())
    result.push_back(seen_shard_of(row, own_name));
  return result;
}

} // namespace troupe::monitor
