// A server returns with an older copy of its data, such as a snapshot of its disk.

#include "tests/router/sql/supervisor/group_fixture.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

bool blames_old_data(const group_world& world, member_id id) {
  return world.record().what == sql::record::state::lost
         && world.record().failure.starts_with(
           to_string(address_of(id)) + " has lost data");
}

/// Server 2 is set back while the master is gone.
struct old_slave {
  old_slave() {
    world.run(10s);
    const auto snapshot = world.server(2);
    world.run(3s);
    world.stopped = {1};
    world.crash(1);
    own = world.server(2);
    world.server(2).set_back(snapshot);
    world.run(10s);
  }

  group_world world{1, 3, each_dialect()};
  modelled_server own = world.server(2);
};

TEST_CASE_FIXTURE(old_slave, "sql supervisor: a failover waits for a holder's own data") {
  CHECK(blames_old_data(world, 2));
  const auto refused
    = world.ask({.what = sql::group_change::kind::rejoin, .server = 2}, 10s);
  CHECK(sentence_of(refused.failure).contains("--accept-loss"));
  world.server(2).set_back(own);
  world.stopped.clear();
  CHECK(world.recover(60s));
  check(world);
}

TEST_CASE_FIXTURE(old_slave, "sql supervisor: an operator gives up a holder's data") {
  REQUIRE(blames_old_data(world, 2));
  CHECK_FALSE(world.ask({.server = 3, .accepts_loss = true}, 10s).failure);
  CHECK(world.record().master == 3);
  world.run(10s);
  world.crash(3);
  world.run(5s);
  CHECK(world.record().what == sql::record::state::serving); // It is not asked again.
  CHECK(world.record().master != 3);
}

TEST_CASE("sql supervisor: an only server does not open with older data") {
  auto world = group_world{1, 1, each_dialect()};
  world.run(10s);
  const auto snapshot = world.server(1);
  world.run(5s);
  world.server(1).set_back(snapshot);
  world.run(10s);
  CHECK(blames_old_data(world, 1));
  CHECK(world.server(1).is_read_only());
  CHECK_FALSE(world.ask({.server = 1, .accepts_loss = true}, 10s).failure);
  CHECK_FALSE(world.server(1).is_read_only());
}

TEST_CASE("sql supervisor: a master does not pass for the slave that it once was") {
  auto world = group_world{1, 2, each_dialect()};
  world.run(10s);
  const auto as_slave = world.server(2);
  world.run(3s);
  world.server(1).is_isolated = true;
  auto as_master = duration{4s};
  SUBCASE("before its first commit") {}
  SUBCASE("after it has gone on alone") { as_master = 20s; }
  world.run(as_master);
  REQUIRE(world.record().master == 2);
  world.server(2).set_back(as_slave);
  world.set_back(world.record(), false); // Both supervisors lose their power, too.
  world.crash(1);
  world.start(1);
  world.run(20s);
  CHECK(blames_old_data(world, 2));
}

TEST_CASE("sql supervisor: a chosen master does not open with older data") {
  auto world = group_world{1, 2, each_dialect(), false};
  world.run(10s);
  const auto snapshot = world.server(2);
  world.run(3s);
  world.server(1).is_isolated = true;
  for (auto i = 0; i < 1'000 && world.record().master != 2; ++i)
    world.run(10ms);
  REQUIRE(world.record().former == 1);
  world.server(2).set_back(snapshot);
  world.run(10s);
  CHECK(blames_old_data(world, 2));
  CHECK(world.server(2).is_read_only());
  world.start(1);
  world.run(3s);
  CHECK_FALSE(world.ask({.server = 1, .accepts_loss = true}, 10s).failure);
  world.check_writes();
}

TEST_CASE("sql supervisor: a planned switch that meets older data stays lost") {
  auto world = group_world{1, 3, each_dialect()};
  world.run(10s);
  const auto snapshot = world.server(2);
  world.run(3s);
  (void)world.ask({.server = 3}, 0s);
  for (auto i = 0; i < 1'000 && !world.server(1).is_read_only(); ++i)
    world.run(10ms);
  world.server(2).set_back(snapshot);
  world.start(2);
  world.run(3s);
  for (auto i = 0; i < 100; ++i) {
    world.run(10ms);
    REQUIRE(blames_old_data(world, 2));
  }
}

TEST_CASE("sql supervisor: a planned switch does not wait for a slave's own data") {
  const auto dialect = each_dialect();
  for (auto delay = duration{0}; delay < 800ms; delay += 100ms) {
    CAPTURE(delay.count());
    auto world = group_world{1, 3, dialect};
    world.run(5s);
    const auto snapshot = world.server(2);
    world.run(2s);
    world.server(2).set_back(snapshot);
    world.start(2);
    world.run(delay);
    (void)world.ask({.server = 3}, 10s);
    CHECK(world.record().what == sql::record::state::serving);
  }
}

TEST_CASE("sql supervisor: a new one knows what the holders had a minute ago") {
  auto world = group_world{1, 2, each_dialect()};
  world.run(10s);
  const auto snapshot = world.server(2);
  world.run(62s);
  world.stopped = {1};
  world.crash(1);
  world.server(2).set_back(snapshot);
  world.set_back(world.record(), false); // Both supervisors lose their power, too.
  world.run(10s);
  CHECK(blames_old_data(world, 2));
}

TEST_CASE("sql supervisor: a restored record accepts servers from an earlier backup") {
  auto world = group_world{1, 1, each_dialect()};
  world.run(10s);
  const auto snapshot = world.server(1);
  world.run(62s);
  world.server(1).set_back(snapshot);
  world.set_back(world.record(), true);
  world.run(20s);
  CHECK(world.record().what == sql::record::state::serving);
  CHECK_FALSE(world.server(1).is_read_only());
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: a slave with older data catches up with its master") {
  const auto snapshot = world.server(2);
  world.run(3s);
  world.server(2).set_back(snapshot);
  world.run(20s);
  world.crash(1);
  CHECK(world.recover(60s));
  check(world);
}

TEST_CASE("sql supervisor: older data costs no write, whenever the master fails") {
  const auto dialect = each_dialect();
  auto refusals = 0;
  for (auto seed = std::uint64_t{1}; seed <= number_from("SQL_SEEDS", 10); ++seed) {
    CAPTURE(seed);
    auto world = group_world{seed, 2 + seed % 2, dialect};
    world.run(10s);
    const auto snapshot = world.server(2);
    world.run(2s);
    const auto own = world.server(2);
    world.server(2).set_back(snapshot);
    world.run(seed % 10 * 400ms);
    world.crash(1);
    world.run(10s);
    if (blames_old_data(world, 2)) {
      ++refusals;
      world.server(2).set_back(own);
    }
    CHECK(world.recover(60s));
    check(world);
  }
  CHECK(refusals > 0);
}

} // namespace

} // namespace troupe::router
