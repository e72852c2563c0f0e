#include "storage/catalog/genesis.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/config.hpp"
#include "storage/catalog/placement_wire.hpp"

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

expected<storage_genesis> genesis_of(const cluster::charter& x) {
  return decode_genesis(as_bytes(x.settings));
}

expected<founding> founding_of(const cluster::charter& x) {
  auto genesis = genesis_of(x);
  if (!genesis)
    return std::move(genesis.error());
  auto result = founding{{{}, genesis->timing}, {{catalog_slot, catalog_slot}}};
  for (const auto& node : x.founders) {
    auto number = std::uint64_t{result.config.members.size() + 1};
    result.config.members.push_back({replica_id{number}, node, member_role::voter});
  }
  return result;
}

std::optional<replica_id>
founding_replica(const cluster::charter& x, const node_id& node) {
  auto found = std::ranges::find(x.founders, node);
  if (found == x.founders.end())
    return std::nullopt;
  return replica_id{static_cast<std::uint64_t>(found - x.founders.begin()) + 1};
}

std::vector<genesis_difference>
differences(const storage_genesis& here, const storage_genesis& agreed) {
  auto result = std::vector<genesis_difference>{};
  auto compare = [&](const char* key, const std::string& ours, const std::string& all) {
    if (ours != all)
      result.push_back({key, ours, all});
  };
  const auto& x = here.timing;
  const auto& y = agreed.timing;
  compare(
    "storage.shards", std::to_string(here.shard_count),
    std::to_string(agreed.shard_count));
  compare(
    "storage.replicas", std::to_string(here.replica_count),
    std::to_string(agreed.replica_count));
  compare("storage.ack", to_string(x.ack), to_string(y.ack));
  compare("storage.beat", to_text(x.beat), to_text(y.beat));
  compare(
    "storage.election_timeout", to_text(x.election_timeout), to_text(y.election_timeout));
  compare("storage.lease", to_text(x.lease), to_text(y.lease));
  compare(
    "storage.drift_percent", std::to_string(x.drift_percent),
    std::to_string(y.drift_percent));
  return result;
}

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
