#include "storage/shards/replica_reconciler.hpp"
#include "tests/storage/replica/data_samples.hpp"

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

using creation = replica_reconciler::creation;
using removal = replica_reconciler::removal;
using step = replica_reconciler::step;

constexpr auto shard = shard_id{1};
constexpr auto new_one = replica_id{4};

log_key key(replica_id x) { return {shard, x}; }

/// Members on the nodes with these numbers. A replica has the number of its node, except
/// for the one that was added last.
std::vector<member> members(
  const std::vector<std::uint64_t>& nodes, std::optional<std::uint64_t> added = {}) {
  auto result = std::vector<member>{};
  for (auto x : nodes)
    result.push_back({replica_id{x}, node_number(x), member_role::voter});
  if (added)
    result.push_back({new_one, node_number(*added), member_role::voter});
  return result;
}

placement placed(std::vector<member> now) {
  auto result = new_placement(shard, founding_of(3));
  result.members = std::move(now);
  result.next_replica = new_one.next();
  return result;
}

shard_role_entry role(std::uint64_t at, std::uint64_t as_of, std::vector<member> now) {
  return {shard,          epoch{at},  replica_id{1}, node_number(1),
          incarnation{1}, lsn{as_of}, std::move(now)};
}

/// Node 2 has replica 2 of the shard, whose founders are the nodes 1 to 3.
struct reconciler_fixture {
  replica_reconciler of_node_2{
    node_number(2), {{shard, replica_id{2}, replica_stage::created}}};

  reconciler_fixture() {
    of_node_2.opened(key(replica_id{2}), false);
    of_node_2.placed(placed(members({1, 2, 3})), 10);
  }
};

} // namespace

TEST_CASE("replica_reconciler: a founder begins with the founding, a new member joins") {
  auto founder = replica_reconciler{node_number(2), {}};
  CHECK(!founder.next());
  founder.placed(placed(members({1, 2, 3})), 10);
  CHECK(founder.next() == step{creation{key(replica_id{2}), founding_of(3)}});
  founder.opened(key(replica_id{2}), false);
  CHECK(!founder.next());

  auto other = replica_reconciler{node_number(9), {}};
  other.placed(placed(members({1, 2, 3})), 10);
  CHECK(!other.next());
  other.placed(placed(members({1, 2, 3}, 9)), 11);
  CHECK(other.next() == step{creation{key(new_one), std::nullopt}});
  other.placed(placed(members({1, 2, 3})), 10); // Late news.
  CHECK(other.next());
}

TEST_CASE_FIXTURE(
  reconciler_fixture,
  "replica_reconciler: a member stays until the shard has removed it") {
  of_node_2.reached(key(replica_id{2}), {epoch{3}, lsn{50}});
  of_node_2.heard(role(3, 40, members({1, 2, 3})));
  of_node_2.placed(placed(members({1, 3}, 9)), 11);
  CHECK(!of_node_2.next());
  of_node_2.heard(role(3, 49, members({1, 3}, 9)));
  CHECK(!of_node_2.next()); // It may have joined behind that record.
  of_node_2.heard(role(3, 60, members({1, 3}, 9)));
  CHECK(of_node_2.next() == step{removal{key(replica_id{2})}});
  of_node_2.removed(key(replica_id{2}));
  CHECK(!of_node_2.next());
}

TEST_CASE_FIXTURE(
  reconciler_fixture, "replica_reconciler: a member that the catalog names stays") {
  of_node_2.heard(role(9, 900, members({1, 3})));
  CHECK(!of_node_2.next());
}

TEST_CASE_FIXTURE(
  reconciler_fixture,
  "replica_reconciler: a damaged replica goes when it has a successor") {
  of_node_2.opened(key(replica_id{2}), true);
  of_node_2.heard(role(3, 40, members({1, 2, 3})));
  CHECK(!of_node_2.next());
  of_node_2.placed(placed(members({1, 3}, 2)), 11);
  CHECK(!of_node_2.next()); // Perhaps no majority is left, and its files are needed.
  of_node_2.heard(role(3, 41, members({1, 2, 3}, 2)));
  CHECK(of_node_2.next() == step{removal{key(replica_id{2})}});
  of_node_2.removed(key(replica_id{2}));
  CHECK(of_node_2.next() == step{creation{key(new_one), std::nullopt}});
}

TEST_CASE("replica_reconciler: what was removed is never created again, but replaced") {
  auto x = replica_reconciler{
    node_number(2), {{shard, replica_id{2}, replica_stage::removed}}};
  x.placed(placed(members({1, 2, 3})), 10);
  CHECK(!x.next());
  CHECK(x.missing(shard) == replica_id{2});
  x.placed(placed(members({1, 3}, 2)), 11);
  CHECK(!x.missing(shard));
  CHECK(x.next() == step{creation{key(new_one), std::nullopt}});
}

TEST_CASE("replica_reconciler: an interrupted creation is finished, or removed") {
  auto x = replica_reconciler{
    node_number(2), {{shard, replica_id{2}, replica_stage::creating}}};
  CHECK(!x.next());
  SUBCASE("it is still wanted") {
    x.placed(placed(members({1, 2, 3})), 10);
    CHECK(x.next() == step{creation{key(replica_id{2}), founding_of(3)}});
  }
  SUBCASE("the shard has other members now") {
    x.placed(placed(members({1, 3}, 9)), 10);
    CHECK(x.next() == step{removal{key(replica_id{2})}});
    x.removed(key(replica_id{2}));
    CHECK(!x.next());
  }
}

} // namespace troupe::storage::test
