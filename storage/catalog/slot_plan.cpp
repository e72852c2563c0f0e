#include "storage/catalog/slot_plan.hpp"

#include <algorithm>
#include <functional>
#include <map>

namespace troupe::storage {

namespace {

/// The owner of each slot. The catalog stands for none.
using slot_owners = std::vector<shard_id>;

slot slot_at(std::size_t index) { return slot{static_cast<std::uint16_t>(index)}; }

void assign_slots(slot_owners& owners, const slot_range& slots, shard_id to) {
  std::fill_n(owners.begin() + slots.first.value(), slots.size(), to);
}

slot_owners owners_in(const slot_map& x) {
  auto result = slot_owners(slot_count, catalog_shard);
  for (const auto& [slots, shard] : x.ranges)
    assign_slots(result, slots, shard);
  return result;
}

std::vector<slot_map::range> ranges_of(const slot_owners& owners) {
  auto result = std::vector<slot_map::range>{};
  for (auto i = std::size_t{0}; i < owners.size(); ++i) {
    if (owners[i] == catalog_shard)
      continue;
    if (i > 0 && owners[i - 1] == owners[i])
      result.back().slots.last = slot_at(i);
    else
      result.push_back({{slot_at(i), slot_at(i)}, owners[i]});
  }
  return result;
}

/// Returns how many slots each shard has beyond its share; negative if it lacks some.
std::map<shard_id, std::ptrdiff_t>
surplus_of(const slot_owners& owners, std::vector<shard_id> shards) {
  auto result = std::map<shard_id, std::ptrdiff_t>{};
  for (const auto owner : owners)
    ++result[owner];
  // Those with the most slots keep the remainder.
  std::ranges::stable_sort(shards, std::greater{}, [&](shard_id x) { return result[x]; });
  for (auto i = std::size_t{0}; i < shards.size(); ++i)
    result[shards[i]] -= static_cast<std::ptrdiff_t>(
      slot_count / shards.size() + (i < slot_count % shards.size() ? 1 : 0));
  return result;
}

} // namespace

slot_map with_owner(slot_map x, const slot_range& slots, shard_id to) {
  auto owners = owners_in(x);
  assign_slots(owners, slots, to);
  x.ranges = ranges_of(owners);
  return x;
}

slot_map balanced(slot_map x, const std::vector<shard_id>& shards) {
  auto owners = owners_in(x);
  auto surplus = surplus_of(owners, shards);
  auto taker = surplus.begin();
  for (auto& owner : owners) {
    if (surplus[owner] <= 0)
      continue;
    while (taker->second >= 0)
      ++taker;
    --surplus[owner];
    ++taker->second;
    owner = taker->first;
  }
  x.ranges = ranges_of(owners);
  return x;
}

std::vector<slot_transfer> transfers(const slot_map& present, const slot_map& wanted) {
  const auto from = owners_in(present);
  const auto to = owners_in(wanted);
  auto result = std::vector<slot_transfer>{};
  for (auto i = std::size_t{0}; i < from.size(); ++i) {
    if (from[i] == to[i] || from[i] == catalog_shard || to[i] == catalog_shard)
      continue;
    if (i > 0 && from[i - 1] == from[i] && to[i - 1] == to[i])
      result.back().slots.last = slot_at(i);
    else
      result.push_back({{slot_at(i), slot_at(i)}, from[i], to[i]});
  }
  return result;
}

std::string to_string(const slot_transfer& x) {
  return (x.slots.size() == 1 ? "slot " : "slots ") + to_string(x.slots) + " from shard "
         + to_string(x.from) + " to shard " + to_string(x.to);
}

} // namespace troupe::storage
