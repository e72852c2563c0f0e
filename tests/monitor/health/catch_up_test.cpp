#include "monitor/health/catch_up.hpp"
#include "monitor/health/catch_up_wire.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;
using shard_numbers = std::vector<std::uint32_t>;

const auto shard_one = shard_numbers{1};

seen_shard
replica_at(std::optional<std::uint64_t> own, std::optional<std::uint64_t> master) {
  return {.shard = 1, .master_commit = master, .is_here = true, .own_commit = own};
}

struct catch_up_fixture {
  shard_numbers saw(const seen_shard& x, duration at) {
    return core.saw({catalog, x}, time_point{} + at);
  }

  seen_shard catalog{.shard = 0, .master_commit = 7};
  catch_up core{5s};
};

storage::v1::ReplicaRow& add_replica_row(
  storage::v1::ShardRow& row, const std::string& node,
  std::optional<std::uint64_t> commit) {
  auto& result = *row.add_replicas();
  result.set_node(node);
  result.set_state("alive");
  result.set_voter(true);
  if (commit) {
    result.set_commit(*commit);
    result.set_durable(*commit);
  }
  return result;
}

} // namespace

TEST_CASE_FIXTURE(catch_up_fixture, "catch_up: a replica must have what its master has") {
  CHECK(saw(replica_at(10, 500), 0s) == shard_one);
  CHECK(saw(replica_at(499, 500), 1s) == shard_one);
  CHECK_FALSE(core.is_done());
  CHECK(saw(replica_at(500, 500), 2s).empty());
  CHECK(core.is_done());
}

TEST_CASE_FIXTURE(catch_up_fixture, "catch_up: under load, a recent commit is enough") {
  CHECK(saw(replica_at(490, 500), 0s) == shard_one);
  CHECK(saw(replica_at(590, 600), 250ms).empty());
}

TEST_CASE_FIXTURE(catch_up_fixture, "catch_up: a replica that is a minute behind waits") {
  for (auto i = std::uint64_t{0}; i < 300; ++i)
    REQUIRE(saw(replica_at(i, 60 + i), 1s * static_cast<int>(i)) == shard_one);
}

TEST_CASE_FIXTURE(catch_up_fixture, "catch_up: later lag does not take the answer back") {
  CHECK(saw(replica_at(5, 5), 0s).empty());
  CHECK(saw(replica_at(5, 9'000), 1min).empty());
}

TEST_CASE_FIXTURE(catch_up_fixture, "catch_up: a replica that cannot vote waits") {
  CHECK(saw(replica_at({}, 0), 0s) == shard_one);
  CHECK(saw(replica_at({}, 0), 1h) == shard_one);
}

TEST_CASE_FIXTURE(catch_up_fixture, "catch_up: an election is no lack of a master") {
  CHECK(saw(replica_at(10, {}), 0s) == shard_one);
  CHECK(saw(replica_at(10, 500), 3s) == shard_one);
  CHECK(saw(replica_at(10, {}), 6s) == shard_one);
  CHECK(saw(replica_at(10, {}), 10s) == shard_one);
  CHECK(saw(replica_at(10, {}), 11s).empty());
}

TEST_CASE_FIXTURE(catch_up_fixture, "catch_up: a silent node may be the master") {
  auto x = replica_at(10, {});
  x.has_silent_replica = true;
  CHECK(saw(x, 0s) == shard_one);
  CHECK(saw(x, 59s) == shard_one);
  CHECK(saw(x, 60s).empty());
}

TEST_CASE_FIXTURE(catch_up_fixture, "catch_up: shards of other nodes do not count") {
  CHECK(saw({.shard = 1}, 0s).empty());
}

TEST_CASE_FIXTURE(
  catch_up_fixture, "catch_up: a node without replicas awaits the catalog") {
  CHECK(core.saw({}, time_point{}) == shard_numbers{0});
  catalog.master_commit.reset();
  CHECK(saw({.shard = 1}, 0s) == shard_numbers{0});
  CHECK(saw({.shard = 1}, 5s).empty());
}

TEST_CASE_FIXTURE(catch_up_fixture, "catch_up: a lost replica must be replaced first") {
  auto x = seen_shard{.shard = 1, .master_commit = 9, .has_lost_replica = true};
  CHECK(saw(x, 0s) == shard_one);
  SUBCASE("by the catalog") {
    CHECK(saw(x, 1h) == shard_one);
    CHECK(saw(replica_at(9, 9), 2h).empty());
  }
  SUBCASE("unless the catalog has no master") {
    catalog.master_commit.reset();
    CHECK(saw(x, 1s) == shard_numbers{0});
    CHECK(saw(x, 6s).empty());
  }
}

TEST_CASE("seen_shards: the rows say what the master and this node have") {
  auto reply = storage::v1::ShardsQuery::Reply{};
  auto& row = *reply.add_shards();
  row.set_master("n10");
  add_replica_row(row, "n10", 90);
  auto& own = add_replica_row(row, "n1", 80);
  const auto seen = [&reply] { return seen_shards(reply, "n1").at(0); };
  CHECK(seen().master_commit == 90U);
  CHECK(seen().own_commit == 80U);
  CHECK_FALSE(seen().has_lost_replica);
  CHECK_FALSE(seen().has_silent_replica);
  own.set_durable(70);
  CHECK(seen().own_commit == 70U);
  for (const auto* progress : {"joining", "resync 4%", "damaged", "waits"}) {
    own.set_progress(progress);
    CHECK_FALSE(seen().own_commit);
  }
  add_replica_row(row, "n1 (0a1b2c3d)", {}).set_state("dead");
  CHECK(seen().has_lost_replica);
  CHECK_FALSE(seen().has_silent_replica);
  add_replica_row(row, "n2", {});
  CHECK(seen().has_silent_replica);
}

} // namespace troupe::monitor
