// Groups of servers that crash, stop and lose their network, with supervisors that do the
// same.

#include "tests/router/sql/supervisor/group_world.hpp"

#include <cstdlib>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using namespace std::chrono_literals;
using state = sql_record::state;

std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
  const auto* text = std::getenv(variable);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

void check(group_world& world) {
  for (const auto& x : world.violations)
    FAIL_CHECK(x);
}

TEST_CASE("sql supervisor: no acknowledged write is lost, whatever fails") {
  const auto first = number_from("SQL_SEED", 1);
  const auto count = number_from("SQL_SEEDS", 20);
  for (auto seed = first; seed < first + count; ++seed) {
    CAPTURE(seed);
    auto world = group_world{seed, 2 + seed % 3};
    world.run(5s);
    world.suffer(60s);
    CHECK(world.recover(120s));
    check(world);
    CHECK(world.acknowledged_count() > 100);
  }
}

struct three_servers {
  three_servers() { world.run(10s); }
  group_world world{1, 3};
};

TEST_CASE_FIXTURE(three_servers, "sql supervisor: both slaves can replace the master") {
  CHECK(world.record().what == state::serving);
  CHECK(world.record().master == 1);
  CHECK(world.record().holders == sql_server_ids{2, 3});
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: a dead master is replaced at once") {
  world.crash(1);
  world.run(1s);
  CHECK(world.record().what == state::serving);
  CHECK(world.record().master != 1);
  world.run(10s);
  CHECK(world.record().holders.contains(1)); // It has returned by itself.
  world.check_writes();
  check(world);
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: without an operator, no older server is chosen") {
  world.server(2).is_isolated = true;
  world.server(1).is_isolated = true;
  world.run(4s);
  CHECK(world.record().what == state::lost);
  CHECK(world.record().trouble.find("10.0.0.3:3306 has 0-1-") != std::string::npos);
  const auto refused = world.ask({.server = 3}, 5s);
  CHECK(refused.trouble == ec::wrong_state);
  const auto accepted = world.ask({.server = 3, .accepts_loss = true}, 10s);
  CHECK_FALSE(accepted.trouble);
  CHECK(world.record().master == 3);
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: an operator may choose a server that was long gone") {
  world.server(3).is_isolated = true;
  world.run(15s);
  REQUIRE_FALSE(world.record().holders.contains(3));
  world.server(1).is_isolated = world.server(2).is_isolated = true;
  world.run(5s);
  world.server(3).is_isolated = false;
  world.run(5s);
  CHECK(world.record().what == state::lost);
  CHECK(world.record().trouble.find("10.0.0.3:3306 has 0-1-") != std::string::npos);
  CHECK_FALSE(world.ask({.server = 3, .accepts_loss = true}, 10s).trouble);
  CHECK(world.record().master == 3);
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: an operator chooses the master") {
  const auto answer = world.ask({.server = 3}, 10s);
  CHECK_FALSE(answer.trouble);
  CHECK(answer.text == "10.0.0.3:3306 is the master");
  world.run(5s);
  CHECK(world.record().holders == sql_server_ids{1, 2});
  world.check_writes();
  check(world);
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: a slave with room replaces a master without") {
  world.server(1).disk_free_bytes = world.server(2).disk_free_bytes = 99;
  world.run(20s);
  CHECK(world.record().master == 3);
  world.server(3).disk_free_bytes = 99; // Now nobody has room.
  world.run(20s);
  CHECK(world.record().master == 3);
  world.check_writes();
  check(world);
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: a removed slave follows nobody") {
  for (const auto id : {2U, 3U}) {
    CHECK_FALSE(
      world.ask({.what = sql_group_change::kind::remove, .server = id}, 5s).trouble);
    world.run(3s);
    CHECK(world.record().find(id) == nullptr);
    CHECK(world.server(id).master() == 0);
  }
  const auto before = world.acknowledged_count();
  world.run(1s);
  CHECK(world.acknowledged_count() > before); // The master is the only one left.
  check(world);
}

TEST_CASE("sql supervisor: a master goes on without slaves after a while") {
  auto world = group_world{1, 2};
  world.run(5s);
  world.server(2).is_isolated = true;
  world.run(5s);
  const auto before = world.acknowledged_count();
  world.run(2s);
  CHECK(world.acknowledged_count() == before);
  world.run(10s);
  CHECK(world.acknowledged_count() > before);
  CHECK(world.record().is_alone);
  world.server(2).is_isolated = false;
  world.run(10s);
  CHECK_FALSE(world.record().is_alone);
  CHECK(world.record().holders == sql_server_ids{2});
}

} // namespace
} // namespace troupe::router
