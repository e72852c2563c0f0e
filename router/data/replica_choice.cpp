#include "router/data/replica_choice.hpp"

#include "actors/base/containers.hpp"

#include <chrono>
#include <vector>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

/// For how long a replica that has failed is not asked. Longer keeps its work from others
/// after it has caught up; shorter costs more messages in vain.
constexpr auto pause_after_failure = duration{200ms};

/// How much of the usual time the latest one replaces.
constexpr auto latest_share = 8;

std::vector<node_id> present_replicas(shard_id shard, const data_map& map) {
  auto result = map.find(shard)->replicas;
  std::erase_if(result, [&](const node_id& x) {
    const auto node = map.nodes().find(x);
    return node == map.nodes().end() || !node->second.present;
  });
  return result;
}

} // namespace

std::optional<node_id> replica_choice::choose(
  shard_id shard, const data_map& map, std::span<const node_id> tried, time_point now) {
  auto usable = present_replicas(shard, map);
  std::erase_if(usable, [&](const node_id& x) {
    const auto found = records_.find({shard, x});
    return has_element(tried, x)
           || (found != records_.end() && now < found->second.usable_at);
  });
  if (has_element(usable, home_))
    return home_;
  // The other clients need the master.
  std::erase_if(
    usable, [master = map.master_of(shard)](const node_id& x) { return x == master; });
  if (usable.empty())
    return std::nullopt;
  const auto& one = usable[random_.below(usable.size())];
  const auto& other = usable[random_.below(usable.size())];
  return time_of(shard, other) < time_of(shard, one) ? other : one;
}

std::optional<node_id> replica_choice::choose_any(shard_id shard, const data_map& map) {
  const auto all = present_replicas(shard, map);
  if (all.empty())
    return std::nullopt;
  return has_element(all, home_) ? home_ : all[random_.below(all.size())];
}

duration replica_choice::time_of(shard_id shard, const node_id& node) const {
  const auto found = records_.find({shard, node});
  return found == records_.end() ? duration{} : found->second.took;
}

void replica_choice::answered(shard_id shard, const node_id& node, duration took) {
  auto& usual = records_[{shard, node}].took;
  usual = usual == duration{} ? took : usual + (took - usual) / latest_share;
}

void replica_choice::failed(shard_id shard, const node_id& node, time_point now) {
  auto& x = records_[{shard, node}];
  x.usable_at = now + pause_after_failure;
  x.took = {}; // It may be fast when it is back.
}

} // namespace troupe::router
