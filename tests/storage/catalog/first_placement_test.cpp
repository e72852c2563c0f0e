#include "storage/catalog/genesis.hpp"

#include <algorithm>
#include <cstdlib>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;

namespace {

node_id first_node(std::uint64_t n) { return node_id{uuid{1, n}}; }

std::vector<node_id> first_nodes(std::uint64_t count) {
  auto result = std::vector<node_id>{};
  for (auto n = std::uint64_t{1}; n <= count; ++n)
    result.push_back(first_node(n));
  return result;
}

storage_genesis genesis_with(std::uint32_t shard_count, std::uint32_t replica_count) {
  return {shard_count, replica_count, {}};
}

std::vector<node_id> nodes_of(const placement& x) {
  auto result = std::vector<node_id>{};
  for (const auto& member : x.with.config.members)
    result.push_back(member.node);
  return result;
}

/// The difference between the most and the least that a node has.
template <class Count>
std::size_t difference_among(std::uint64_t nodes, Count count) {
  auto counts = std::vector<std::size_t>{};
  for (const auto& node : first_nodes(nodes))
    counts.push_back(static_cast<std::size_t>(count(node)));
  const auto [low, high] = std::ranges::minmax(counts);
  return high - low;
}

} // namespace

TEST_CASE("first_placement: slots are cut into equal ranges, and every one has a shard") {
  for (auto count : {1U, 2U, 3U, 7U, 1'024U}) {
    auto map = initial_slots(count);
    REQUIRE(map.ranges.size() == count);
    auto next = 0;
    for (auto i = std::size_t{0}; i < count; ++i) {
      const auto& x = map.ranges[i];
      CHECK(x.shard == shard_id{static_cast<std::uint32_t>(i) + 1});
      CHECK(x.slots.first.value() == next);
      next = x.slots.last.value() + 1;
      CHECK(
        std::abs(next - x.slots.first.value() - 16'384 / static_cast<int>(count)) <= 1);
    }
    CHECK(next == slot_count);
  }
}

TEST_CASE("first_placement: a placement is what its members found their replicas with") {
  auto timing = shard_timing{};
  timing.ack = ack_mode::semi;
  const auto placed = first_placements({2, 3, timing}, first_nodes(3), {});
  REQUIRE(placed.size() == 2);
  const auto& second = placed[1];
  CHECK(second.shard == shard_id{2});
  CHECK(second.with.slots == std::vector{slot_range{slot{8'192}, slot{16'383}}});
  CHECK(second.with.config.timing == timing);
  CHECK(!validate(second.with.config));
  CHECK(second.members == second.with.config.members);
  CHECK(
    second.members
    == std::vector<member>{
      {replica_id{1}, first_node(2), member_role::voter},
      {replica_id{2}, first_node(3), member_role::voter},
      {replica_id{3}, first_node(1), member_role::voter}});
}

TEST_CASE("first_placement: replicas and first members are spread evenly") {
  for (auto node_count = std::uint64_t{1}; node_count <= 12; ++node_count)
    for (auto replicas = 1U; replicas <= std::min<std::uint64_t>(5, node_count);
         ++replicas)
      for (auto shards : {1U, 3U, 4U, 8U, 30U}) {
        CAPTURE(node_count);
        CAPTURE(replicas);
        CAPTURE(shards);
        const auto placed
          = first_placements(genesis_with(shards, replicas), first_nodes(node_count), {});
        REQUIRE(placed.size() == shards);
        CHECK(
          difference_among(
            node_count,
            [&](const node_id& node) {
              return std::ranges::count_if(placed, [&](const placement& x) {
                return std::ranges::count(nodes_of(x), node) > 0;
              });
            })
          <= 1);
        CHECK(
          difference_among(
            node_count,
            [&](const node_id& node) {
              return std::ranges::count_if(
                placed, [&](const placement& x) { return nodes_of(x).front() == node; });
            })
          <= 1);
        for (const auto& x : placed) {
          auto nodes = nodes_of(x);
          CHECK(nodes.size() == replicas);
          std::ranges::sort(nodes);
          CHECK(std::ranges::adjacent_find(nodes) == nodes.end());
        }
      }
}

TEST_CASE("first_placement: what is placed is counted and left alone") {
  const auto all = first_placements(genesis_with(4, 2), first_nodes(2), {});
  const auto half
    = std::map{std::pair{shard_id{1}, all[0]}, std::pair{shard_id{3}, all[2]}};
  const auto rest = first_placements(genesis_with(4, 2), first_nodes(4), half);
  REQUIRE(rest.size() == 2);
  CHECK(rest[0].shard == shard_id{2});
  CHECK(rest[1].shard == shard_id{4});
  // The new nodes have no replicas yet.
  CHECK(nodes_of(rest[0]) == std::vector{first_node(3), first_node(4)});
  CHECK(nodes_of(rest[1]) == std::vector{first_node(4), first_node(3)});
}
