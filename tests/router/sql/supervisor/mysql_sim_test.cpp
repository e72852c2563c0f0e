// What differs in simulated groups of MySQL.

#include "tests/router/sql/supervisor/group_fixture.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;

/// The master has commits in its binlog that no slave has received.
void crash_with_unconfirmed(group_world& world) {
  world.run(10s);
  world.server(2).is_deaf = world.server(3).is_deaf = true;
  world.run(100ms);
  world.crash(1);
  world.server(2).is_deaf = world.server(3).is_deaf = false;
}

TEST_CASE("sql supervisor: a crashed MySQL master gets a copy without an operator") {
  auto world = group_world{1, 3, sql_dialect::mysql};
  crash_with_unconfirmed(world);
  world.run(15s);
  CHECK(world.record().master != 1);
  CHECK(world.record().holders.contains(1));
  CHECK_FALSE(world.record().find(1)->was_master);
  world.check_writes();
  world.check_slaves();
  check(world);
}

TEST_CASE("sql supervisor: with a filter in its binlog, it keeps its data") {
  auto world = group_world{1, 3, sql_dialect::mysql};
  world.server(1).wrong_settings = {binlog_filter};
  crash_with_unconfirmed(world);
  world.run(15s);
  CHECK(world.record().find(1)->task == member_task::ask_copy);
  CHECK(world.record().find(1)->why.find("the only copy") != std::string::npos);
}

TEST_CASE("sql supervisor: with manual rejoins, it keeps its data until it is told") {
  auto world = group_world{1, 3, sql_dialect::mysql, false};
  crash_with_unconfirmed(world);
  const auto had = world.server(1).log();
  world.run(15s);
  CHECK(world.server(1).log() == had);
  CHECK_FALSE(world.ask({.what = group_change::kind::rejoin, .server = 1}, 5s).failure);
  world.run(15s);
  CHECK(world.record().holders.contains(1));
  world.check_slaves();
  check(world);
}

TEST_CASE("sql supervisor: MySQL servers keep the writes that an operator has given up") {
  auto world = group_world{1, 3, sql_dialect::mysql};
  world.run(10s);
  world.server(3).is_deaf = true;
  world.run(1s);
  world.server(1).is_isolated = world.server(2).is_isolated = true;
  world.server(3).is_deaf = false;
  world.run(4s);
  CHECK_FALSE(world.ask({.server = 3, .accepts_loss = true}, 10s).failure);
  world.server(1).is_isolated = world.server(2).is_isolated = false;
  world.run(20s);
  for (const auto id : {1U, 2U})
    CHECK(world.record().find(id)->task == member_task::ask_copy);
}

TEST_CASE("sql supervisor: a MySQL slave with a write of its own waits") {
  auto world = group_world{1, 3, sql_dialect::mysql};
  world.run(10s);
  world.server(2).write_at_slave(0);
  world.run(3s);
  CHECK(world.record().find(2)->task == member_task::ask_copy);
  CHECK(world.record().holders == server_ids{3});
}

TEST_CASE("sql supervisor: an operator chooses between holders with different writes") {
  auto world = group_world{1, 3, sql_dialect::mysql};
  world.run(10s);
  world.server(2).is_deaf = true;
  world.run(200ms);
  world.server(2).write_at_slave(0);
  world.stopped = {1};
  world.crash(1);
  world.run(3s);
  CHECK(world.record().failure.starts_with("each server lacks writes"));
  CHECK_FALSE(world.ask({.server = 3, .accepts_loss = true}, 10s).failure);
  CHECK(world.record().master == 3);
  world.check_writes();
  check(world);
}

TEST_CASE("sql supervisor: a MySQL server is no holder while a copy erases its data") {
  auto world = group_world{1, 2, sql_dialect::mysql};
  world.run(10s);
  world.server(2).write_at_slave(0);
  world.run(2s);
  REQUIRE(world.record().holders.contains(2));
  CHECK(sentence_of(world.ask({}, 5s).failure).starts_with("no slave is ready"));
  CHECK_FALSE(world.ask({.what = group_change::kind::rejoin, .server = 2}, 5s).failure);
  for (auto left = 300; left > 0 && !world.server(2).log().empty(); --left)
    world.run(10ms);
  REQUIRE(world.server(2).log().empty());
  CHECK(world.record().holders == server_ids{1});
  world.crash(1);
  CHECK(world.recover(60s));
  check(world);
}

TEST_CASE("sql supervisor: a MySQL server gives one copy at a time") {
  auto world = group_world{1, 3, sql_dialect::mysql};
  world.run(10s);
  world.server(2).write_at_slave(0);
  world.server(3).write_at_slave(0);
  world.run(2s);
  auto most = 0;
  for (auto at = duration{0}; at < 10s; at += 10ms)
    world.after(at, [&] {
      const auto is_erased
        = [&](member_id id) { return world.server(id).log().empty() ? 1 : 0; };
      most = std::max(most, is_erased(2) + is_erased(3));
    });
  for (const auto id : {2U, 3U})
    CHECK_FALSE(
      world.ask({.what = group_change::kind::rejoin, .server = id}, 5s).failure);
  CHECK(world.recover(30s));
  CHECK(most == 1);
  check(world);
}

TEST_CASE("sql supervisor: a server of the other dialect is refused by name") {
  auto world = group_world{1, 2, sql_dialect::mysql};
  world.run(5s);
  const auto added = sql::member{.id = 3, .address = address_of(3)};
  const auto answer = world.ask({.what = group_change::kind::add, .member = added}, 5s);
  CHECK(
    sentence_of(answer.failure).starts_with("10.0.0.3:3306 is MariaDB, but the group"));
  CHECK(world.ask(own_domain, 5s).failure == ec::wrong_state);
}

} // namespace
} // namespace troupe::router
