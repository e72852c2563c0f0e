#include "monitor/health/catch_up.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::monitor {

namespace {

// Under load, a slave is always behind its master. It has caught up when it has all that the
// master had this long ago. That is more than the usual interval of probes.
constexpr auto catch_up_goal_life = duration{std::chrono::seconds{12}};

// A node that is alive and silent for longer is of no use as a master.
constexpr auto silent_replica_timeout = duration{std::chrono::minutes{1}};

constexpr auto catalog_number = std::uint32_t{0};

} // namespace

std::vector<std::uint32_t>
catch_up::saw(const std::vector<seen_shard>& shards, time_point now) {
  if (is_done_)
    return {};
  // Until the catalog answers, this node may know neither all members nor all shards.
  const auto catalog = std::ranges::find(shards, catalog_number, &seen_shard::shard);
  if (catalog == shards.end())
    return {catalog_number};
  auto result = std::vector<std::uint32_t>{};
  for (const auto& x : shards) {
    auto& known = shards_[x.shard];
    const auto is_needed = x.is_here || x.has_lost_replica || x.shard == catalog_number;
    // Only the catalog can replace a replica.
    const auto awaits_repair = x.has_lost_replica && catalog->master_commit;
    const auto excused = is_excused(x, now);
    if (x.is_here && x.master_commit && !known.is_done)
      known.is_done = has_reached_master(x, now);
    const auto is_well
      = !awaits_repair && (known.is_done || (!x.is_here && x.master_commit));
    if (is_needed && !is_well && !excused)
      result.push_back(x.shard);
  }
  is_done_ = result.empty();
  return result;
}

bool catch_up::is_excused(const seen_shard& x, time_point now) {
  auto& since = shards_[x.shard].masterless_since;
  if (x.master_commit) {
    since.reset();
    return false;
  }
  since = since.value_or(now);
  return now - *since >= std::max(
           election_max_, x.has_silent_replica ? silent_replica_timeout : duration{0});
}

bool catch_up::has_reached_master(const seen_shard& x, time_point now) {
  auto& known = shards_[x.shard];
  if (!known.goal || now - known.goal_at > catch_up_goal_life) {
    known.goal = x.master_commit;
    known.goal_at = now;
  }
  return x.own_commit && known.goal && *x.own_commit >= *known.goal;
}

} // namespace troupe::monitor
