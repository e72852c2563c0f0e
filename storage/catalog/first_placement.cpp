#include "storage/catalog/first_placement.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <tuple>
#include <utility>

namespace troupe::storage {

namespace {

/// How many replicas and first members each node has so far.
class node_loads {
public:
  node_loads(
    const std::vector<node_id>& nodes, const std::map<shard_id, placement>& placed) {
    for (const auto& node : nodes)
      loads_.push_back({node, 0, 0, loads_.size()});
    for (const auto& [shard, x] : placed)
      for (const auto& member : x.members)
        if (const auto found = std::ranges::find(loads_, member.node, &load::node);
            shard != catalog_shard && found != loads_.end()) {
          ++found->replicas;
          found->firsts += member == x.members.front() ? 1 : 0;
        }
  }

  /// Returns the nodes of one more shard, the first member first. Nodes are chosen by
  /// their number of replicas alone. If first members counted as well, replicas would not
  /// be spread evenly.
  std::vector<node_id> take(std::size_t count) {
    TROUPE_ASSERT(count > 0 && count <= loads_.size());
    std::ranges::sort(loads_, {}, [](const load& x) {
      return std::tuple{x.replicas, x.order};
    });
    auto chosen = std::span{loads_}.first(count);
    std::ranges::sort(chosen, {}, [](const load& x) {
      return std::tuple{x.firsts, x.replicas, x.order};
    });
    ++chosen.front().firsts;
    auto result = std::vector<node_id>{};
    for (auto& x : chosen) {
      ++x.replicas;
      result.push_back(x.node);
    }
    return result;
  }

private:
  struct load {
    node_id node;
    std::size_t replicas = 0;
    std::size_t firsts = 0;
    std::size_t order = 0; // Decides between equal nodes.
  };

  std::vector<load> loads_;
};

founding founding_on(
  const std::vector<node_id>& nodes, const shard_timing& timing,
  std::vector<slot_range> slots) {
  auto result = founding{{{}, timing}, std::move(slots)};
  for (const auto& node : nodes) {
    auto number = std::uint64_t{result.config.members.size() + 1};
    result.config.members.push_back({replica_id{number}, node, member_role::voter});
  }
  return result;
}

} // namespace

slot_map initial_slots(std::uint32_t shard_count) {
  auto bound = [&](std::uint32_t number) {
    return static_cast<std::uint16_t>(number * slot_count / shard_count);
  };
  auto result = slot_map{};
  for (auto number = std::uint32_t{0}; number < shard_count; ++number) {
    auto last = static_cast<std::uint16_t>(bound(number + 1) - 1);
    result.ranges.push_back({{slot{bound(number)}, slot{last}}, shard_id{number + 1}});
  }
  return result;
}

std::vector<placement> first_placements(
  const storage_genesis& genesis, const std::vector<node_id>& nodes,
  const std::map<shard_id, placement>& placed) {
  auto loads = node_loads{nodes, placed};
  auto result = std::vector<placement>{};
  for (const auto& range : initial_slots(genesis.shard_count).ranges)
    if (!placed.contains(range.shard))
      result.push_back(new_placement(
        range.shard,
        founding_on(loads.take(genesis.replica_count), genesis.timing, {range.slots})));
  return result;
}

placement additional_placement(
  const storage_genesis& genesis, const std::vector<node_id>& nodes,
  const std::map<shard_id, placement>& placed) {
  const auto chosen = node_loads{nodes, placed}.take(genesis.replica_count);
  return new_placement(
    placed.rbegin()->first.next(), founding_on(chosen, genesis.timing, {}));
}

} // namespace troupe::storage
