#include "storage/catalog/placement_info.hpp"
#include "tests/storage/catalog/placement_events.hpp"

#include <doctest/doctest.h>

namespace troupe::storage {
namespace {

using namespace std::chrono_literals;
using test::node_of;

constexpr auto info_start = time_point{} + 24h;
constexpr auto wall_start = wall_point{} + 24h * 365;

/// One shard on the nodes 1 to 3 of 4.
struct info_fixture {
  placement_info info{3, 10min};
  placement placed = new_placement(shard_id{1}, test::founding_on({1, 2, 3}));

  info_fixture() {
    for (auto n = std::uint64_t{1}; n <= 4; ++n)
      info.member(test::joined(n), info_start);
    take(test::catalog_push(placement_key(shard_id{1}), encode(placed), 7));
    take(test::master_push(placed));
  }

  void take(const registry::push& x) {
    CHECK(info.entries(x, info_start, wall_start).empty());
  }

  void order(const node_order& x) {
    take(test::catalog_push(node_orders_key, encode(node_orders{{x}, 0}), 8));
  }

  node_verdict verdict(std::uint64_t n, duration later = 0s) {
    return info.input(info_start + later).nodes.at(node_of(n)).data;
  }
};

} // namespace

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: placements, versions and masters come together") {
  const auto in = info.input(info_start);
  REQUIRE(in.shards.size() == 1);
  const auto& x = in.shards.at(shard_id{1});
  CHECK(x.wanted == placed);
  CHECK(x.version == 7);
  CHECK(is_settled(x));
  CHECK(in.nodes.size() == 4);
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: a dead node is replaced after a while") {
  info.member(test::died(2), info_start);
  CHECK(verdict(2).use == node_use::keeps);
  CHECK(verdict(2, 10min - 1ns).use == node_use::keeps);
  CHECK(verdict(2, 10min).use == node_use::empties);
  CHECK(verdict(2, 10min).why == "n2 is gone for more than 10 min");
  CHECK(info.next_change(info_start) == info_start + 10min);
  info.member(test::joined(2), info_start + 9min);
  CHECK(verdict(2, 1h).use == node_use::full);
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: the time that a member was gone before counts") {
  auto gone = test::died(2);
  gone.about.gone_for = 540s;
  info.member(gone, info_start);
  CHECK(info.next_change(info_start) == info_start + 1min);
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: a node that has lost its disk is replaced at once") {
  info.member(test::died(2), info_start);
  auto back = test::joined(5);
  back.about.node.name = node_name{"n2"};
  info.member(back, info_start);
  CHECK(verdict(2).use == node_use::empties);
  CHECK(verdict(2).why == "n2 has lost its disk");
  CHECK(verdict(5).use == node_use::full);
}

TEST_CASE_FIXTURE(
  info_fixture,
  "placement_facts: a node gets nothing while its predecessor seems alive") {
  auto back = test::joined(5);
  back.about.node.name = node_name{"n2"};
  info.member(back, info_start);
  CHECK(verdict(2).use == node_use::keeps);
  CHECK(verdict(5).use == node_use::keeps);
  info.member(test::died(2), info_start);
  CHECK(verdict(5).use == node_use::full);
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: a successor is recognised after a restart of all") {
  info = placement_info{3, 10min};
  auto back = test::joined(5);
  back.about.node.name = node_name{"n2"};
  for (const auto& x : {test::joined(1), test::joined(3), back})
    info.member(x, info_start);
  take(test::catalog_push(placement_key(shard_id{1}), encode(placed), 7));
  CHECK(verdict(2).use == node_use::keeps);
  take(test::names_push());
  CHECK(verdict(2).why == "n2 has lost its disk");
  CHECK_FALSE(info.names_to_write());
}

TEST_CASE_FIXTURE(
  info_fixture,
  "placement_facts: a successor gets no healthy replica before the lost ones") {
  for (auto shard = 2U; shard <= 4; ++shard) {
    const auto other = new_placement(shard_id{shard}, test::founding_on({1, 3, 4}));
    take(test::catalog_push(placement_key(other.shard), encode(other), 7));
    take(test::master_push(other));
  }
  info.member(test::died(2), info_start);
  auto back = test::joined(5);
  back.about.node.name = node_name{"n2"};
  info.member(back, info_start);
  auto in = info.input(info_start);
  in.shards.at(shard_id{1}).master.reset(); // So its replica cannot be replaced yet.
  CHECK(next_steps(in).replicas.empty());
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: only a node that was told to leave is retired") {
  order({node_of(2), false, incarnation{1}, 0});
  CHECK(info.retired_nodes().empty());
  for (const auto n : {2U, 3U})
    info.member(
      test::news_of(cluster::member_event::left, n, cluster::member_state::left),
      info_start);
  CHECK(info.retired_nodes() == std::vector{node_of(2)});
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: in maintenance, a node is not replaced") {
  info.member(test::died(2), info_start);
  const auto until = to_wall_ms(wall_start + 1h);
  order({node_of(2), false, {}, until});
  CHECK(verdict(2, 59min).use == node_use::keeps);
  CHECK(info.input(info_start).nodes.at(node_of(2)).in_maintenance);
  CHECK(verdict(2, 1h).use == node_use::empties);
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: a node that leaves is used again when it returns") {
  order({node_of(2), false, incarnation{1}, 0});
  CHECK(verdict(2).why == "n2 leaves");
  auto back = test::news_of(cluster::member_event::restarted, 2);
  back.about.node.incarnation = incarnation{2};
  info.member(back, info_start);
  CHECK(verdict(2).use == node_use::full);
  order({node_of(2), true, {}, 0});
  CHECK(verdict(2).why == "n2 is drained");
}

TEST_CASE_FIXTURE(info_fixture, "placement_facts: roles say what a node can hold") {
  info.member(
    test::news_of(
      cluster::member_event::updated, 1, cluster::member_state::alive,
      {false, "a", {cluster::node_role::data}}),
    info_start);
  const auto node = info.input(info_start).nodes.at(node_of(1));
  CHECK(node.data.use == node_use::full);
  CHECK(node.catalog.why == "n1 does not have the role management");
  CHECK(node.zone == "a");
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: only the master of the latest epoch counts") {
  const auto later = new_placement(shard_id{1}, test::founding_on({3, 2, 1}));
  take(test::master_push(later, 5));
  CHECK(info.input(info_start).shards.at(shard_id{1}).master->node == node_of(3));
  auto gone = test::master_push(later, 5);
  auto changes = *gone.changes;
  changes[0].removed = true;
  gone.changes = std::make_shared<const std::vector<registry::view_change>>(changes);
  take(gone);
  CHECK(!info.input(info_start).shards.at(shard_id{1}).master);
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: a node that membership has forgotten is replaced") {
  auto gone = test::died(2);
  gone.what = cluster::member_event::reclaimed;
  info.member(gone, info_start);
  CHECK(verdict(2).use == node_use::empties);
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: a node that membership does not know yet has time") {
  const auto moved = new_placement(shard_id{2}, test::founding_on({1, 2, 9}));
  take(test::catalog_push(placement_key(shard_id{2}), encode(moved), 9));
  CHECK(verdict(9).use == node_use::keeps);
  CHECK(verdict(9, 10min).use == node_use::empties);
}

TEST_CASE_FIXTURE(
  info_fixture, "placement_facts: a broken entry is reported, and not overwritten") {
  const auto errors = info.entries(
    test::catalog_push(placement_key(shard_id{3}), "garbage", 9), info_start, wall_start);
  CHECK(errors.size() == 1);
  CHECK(info.is_placed(shard_id{3}));
  CHECK(!info.input(info_start).shards.contains(shard_id{3}));
}

} // namespace troupe::storage
