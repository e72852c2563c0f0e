// Simulated groups whose catalog is set back.

#include "tests/router/sql/supervisor/group_fixture.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;
using state = sql::record::state;

TEST_CASE("sql supervisor: no acknowledged write is lost when the catalog is set back") {
  const auto dialect = each_dialect();
  // With 58, the restarted master has cut its binlog, and refuses the slaves that have more.
  const auto first = number_from("SQL_SEED", 55);
  for (auto seed = first; seed < first + number_from("SQL_SEEDS", 6); ++seed) {
    CAPTURE(seed);
    auto world = group_world{seed, 2 + seed % 3, dialect};
    world.run(5s);
    world.suffer(5s);
    const auto backup = world.record();
    world.suffer(15s);
    const auto is_marked = seed % 2 == 0;
    if (!is_marked) // Only servers that answer can contradict the record.
      REQUIRE(world.recover(120s));
    world.set_back(backup, is_marked);
    world.run(5s);
    for (const auto& x : backup.members)
      world.start(x.id);
    world.run(3s);
    if (world.record().is_outdated) // The world delays some checks by up to 3 s.
      world.run(4s);
    if (world.record().is_outdated) { // Several servers may have been the last master.
      CHECK(
        std::ranges::count_if(
          backup.members,
          [&](const sql::member& x) { return world.server(x.id).master() == 0; })
        != 1);
      (void)world.ask({.server = world.last_master(), .accepts_loss = true}, 0s);
      world.run(3s);
    }
    world.suffer(5s);
    CHECK(world.recover(120s));
    check(world);
  }
}

TEST_CASE_FIXTURE(
  three_servers,
  "sql supervisor: an older record neither closes nor erases the present master") {
  auto backup = world.record();
  CHECK_FALSE(world.ask({.server = 3}, 10s).failure);
  for (const auto task : {member_task::none, member_task::restart, member_task::copy})
    for (const auto is_marked : {false, true}) {
      world.run(2s);
      backup.find(3)->task = task;
      const auto epoch = world.record().epoch;
      world.set_back(backup, is_marked);
      world.run(1s);
      CHECK(world.record().what == state::serving);
      CHECK(world.record().master == 3);
      CHECK(world.record().epoch >= epoch);
      CHECK_FALSE(world.server(3).is_read_only());
    }
  world.check_writes();
  check(world);
}

TEST_CASE(
  "sql supervisor: after a restore, no slave replaces a master that may have been alone") {
  auto world = group_world{1, 2, each_dialect()};
  world.run(5s);
  const auto backup = world.record();
  world.server(2).is_isolated = true;
  world.run(15s);
  world.stopped = {1};
  world.crash(1);
  world.start(2);
  world.set_back(backup, true);
  world.run(5s);
  CHECK(
    world.record().failure.find("10.0.0.1:3306 does not answer") != std::string::npos);
  CHECK(world.recover(30s));
  check(world);
  world.crash(1);
  world.set_back(backup, true);
  world.run(5s);
  CHECK(
    world.ask({.server = 2, .accepts_loss = true}, 10s).text
    == "10.0.0.2:3306 is the master");
}

TEST_CASE_FIXTURE(
  three_servers,
  "sql supervisor: a master that is newer than the record is added with its data") {
  auto backup = world.record();
  auto added = backup.members.back();
  backup.members.pop_back();
  backup.holders = {2};
  CHECK_FALSE(world.ask({.server = 3}, 10s).failure);
  world.run(3s);
  world.set_back(backup, true);
  world.run(5s);
  CHECK(world.record().failure.find("follows 10.0.0.3:3306") != std::string::npos);
  added.task = member_task::ask_copy;
  CHECK_FALSE(world.ask({.what = group_change::kind::add, .member = added}, 5s).failure);
  world.run(2s);
  CHECK(world.record().master == 3);
  world.check_writes();
  check(world);
}

} // namespace
} // namespace troupe::router
