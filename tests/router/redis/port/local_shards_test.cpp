#include "actors/base/random.hpp"
#include "router/redis/port/local_shards.hpp"
#include "storage/replica/reader.hpp"

#include <algorithm>
#include <memory>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

/// Shard 1 has this node as a member, shard 2 has removed it, and shard 3 has no replica here.
data_snapshot snapshot_with_ranges(std::uint64_t length_max, random_source& random) {
  auto result = data_snapshot{};
  result.self = node_id{uuid{0, 1}};
  auto slots = storage::slot_map{};
  for (auto first = std::uint64_t{0}; first < storage::slot_count;) {
    const auto end = std::min<std::uint64_t>(
      first + random.between(1, length_max), storage::slot_count);
    if (const auto shard = static_cast<std::uint32_t>(random.below(4)); shard > 0)
      slots.ranges.push_back(
        {{slot{static_cast<std::uint16_t>(first)},
          slot{static_cast<std::uint16_t>(end - 1)}},
         shard_id{shard}});
    first = end;
  }
  auto shards = std::map<shard_id, shard_route>{
    {shard_id{1}, {epoch{1}, result.self, {result.self}}}, {shard_id{2}, {}}};
  result.map = std::make_shared<data_map>(
    1, std::move(slots), std::move(shards), std::map<node_id, data_node>{});
  for (const auto shard : {shard_id{1}, shard_id{2}})
    result.readers.emplace(shard, std::make_shared<storage::replica_reader>(nullptr));
  return result;
}

bool agree_on(slot in, const local_shards& local, const data_snapshot& snapshot) {
  const auto owner = snapshot.map->shard_of(in);
  const auto* found = local.find(in);
  if (!owner || !snapshot.readers.contains(*owner))
    return found == nullptr;
  return found != nullptr && found->shard == owner
         && found->reader == snapshot.readers.at(*owner).get()
         && found->is_member == (owner == shard_id{1});
}

} // namespace

TEST_CASE("local_shards: it agrees with the map on every slot") {
  auto random = random_source{3};
  for (const auto length_max : {1U, 100U, 300U, 5'000U}) {
    const auto snapshot = snapshot_with_ranges(length_max, random);
    const auto local = local_shards{snapshot};
    auto wrong_count = 0;
    for (std::uint16_t i = 0; i < storage::slot_count; ++i)
      wrong_count += agree_on(slot{i}, local, snapshot) ? 0 : 1;
    CHECK(wrong_count == 0);
  }
  CHECK(local_shards{}.find(slot{0}) == nullptr);
}
