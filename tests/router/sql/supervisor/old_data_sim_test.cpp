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
