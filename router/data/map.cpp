#include "router/data/map.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "storage/model/key_slot.hpp"

#include <set>
#include <utility>

namespace troupe::router {

data_map::data_map(
  std::uint64_t version, storage::slot_map slots, std::map<shard_id, shard_route> shards,
  std::map<node_id, data_node> nodes)
    : version_{version}, slots_{std::move(slots)}, shards_{std::move(shards)},
      nodes_{std::move(nodes)} {
  auto next = std::size_t{0}; // The lowest first slot that the next range may have.
  auto owners = std::set<shard_id>{};
  for (const auto& [range, shard] : slots_.ranges) {
    owners.insert(shard);
    TROUPE_ASSERT(next <= range.first.value() && range.first <= range.last);
    next = std::size_t{range.last.value()} + 1;
    TROUPE_ASSERT(next <= storage::slot_count);
  }
  owner_count_ = owners.size();
}

std::optional<shard_id> data_map::shard_of(slot in) const {
  TROUPE_ASSERT(in.value() < storage::slot_count);
  // A binary search, because an array with an entry for each slot caused cache misses.
  const auto found = std::ranges::partition_point(
    slots_.ranges, [in](const auto& x) { return x.slots.last < in; });
  if (found == slots_.ranges.end() || !found->slots.contains(in))
    return std::nullopt;
  return found->shard;
}

const shard_route* data_map::find(shard_id shard) const {
  return find_or_null(shards_, shard);
}

std::optional<node_id> data_map::master_of(shard_id shard) const {
  const auto* route = find(shard);
  return route == nullptr ? std::nullopt : route->master;
}

std::vector<storage::slot_range> data_map::slots_of(shard_id shard) const {
  auto result = std::vector<storage::slot_range>{};
  for (const auto& range : slots_.ranges)
    if (range.shard == shard)
      result.push_back(range.slots);
  return result;
}

std::string
entity_master(const data_map& map, std::string_view key, std::size_t provider_count) {
  const auto shard_count = map.owner_count();
  const auto shard = map.shard_of(storage::key_slot(key));
  const auto master = shard ? map.master_of(*shard) : std::nullopt;
  if (!master || provider_count > shard_count)
    return {};
  const auto node = map.nodes().find(*master);
  return node == map.nodes().end() ? std::string{} : node->second.name.value();
}

} // namespace troupe::router
