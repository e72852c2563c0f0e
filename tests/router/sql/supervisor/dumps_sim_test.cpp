// What dumps do to simulated groups: they replace accounts, and bring GTIDs of other servers.

#include "tests/router/sql/supervisor/group_fixture.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;

bool is_raised(const group_world& world, const std::string& condition) {
  return std::ranges::count(world.outages(), condition, &outage::condition) > 0;
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: lost accounts return without a failover") {
  SUBCASE("through its connections") {}
  SUBCASE("through the sockets") {
    for (const auto id : {1U, 2U, 3U})
      world.server(id).controller = 0;
  }
  for (const auto id : {1U, 2U, 3U})
    world.server(id).lose_accounts();
  world.run(10s);
  for (const auto id : {1U, 2U, 3U})
    CHECK(world.server(id).has_account);
  CHECK(world.server(1).has_slave_accounts);
  CHECK(world.record().epoch == 1);
  CHECK(is_raised(world, "sql_accounts_changed"));
  world.run(1min);
  CHECK(world.outages().empty());
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: a denied slave gets its account again") {
  world.server(1).has_slave_accounts = false;
  world.server(2).disconnect();
  world.run(3s);
  CHECK(world.server(2).is_confirming());
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: a node that is locked out raises an alert") {
  world.server(2).lose_accounts();
  world.server(2).admits_node = false;
  world.run(70s);
  CHECK(world.server(2).has_account);
  CHECK(is_raised(world, "sql_accounts_damaged"));
  world.server(2).admits_node = true;
  world.run(10s);
  CHECK(world.outages().empty());
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: running servers come to allow triggers") {
  const auto name = std::string{"log_bin_trust_function_creators"};
  for (const auto id : {1U, 2U, 3U})
    world.server(id).globals[name] = "0";
  world.run(5s);
  for (const auto id : {1U, 2U, 3U})
    CHECK(world.server(id).globals[name] == "1");
}

TEST_CASE("sql supervisor: GTIDs that only the master has are never erased unasked") {
  auto world = group_world{1, 3, sql_dialect::mysql};
  world.run(10s);
  world.server(1).purged = sql::position{"99999999-0000-0000-0000-000000000000:1-5"};
  SUBCASE("before a check") {}
  SUBCASE("after the alert") {
    world.run(5s);
    CHECK_FALSE(is_raised(world, "sql_lone_transactions"));
    world.run(10s);
    CHECK(is_raised(world, "sql_lone_transactions"));
  }
  world.crash(1);
  world.run(20s);
  CHECK_FALSE(world.server(1).purged.empty());
  CHECK(is_raised(world, "sql_server_waits"));
}

TEST_CASE("sql accounts: a new table is repaired once, when it has been filled") {
  using step = account_watch::step;
  auto watch = account_watch{};
  for (const auto* created : {"1", "1", "", "", "2"}) {
    watch.audited({.created = created}, {});
    CHECK_FALSE(watch.is_damaged());
  }
  watch.audited({.created = "2"}, {});
  for (const auto next : {step::repair, step::check_login}) {
    CHECK(watch.due({}) == next);
    watch.ended(next, {}, {});
  }
  watch.audited({.created = "2"}, {});
  CHECK_FALSE(watch.is_damaged());
}

TEST_CASE("sql accounts: repairs that do not help name the other account") {
  auto watch = account_watch{};
  for (auto i = 0; i < 3; ++i) {
    CHECK(watch.failure().empty());
    watch.audited({.is_denied = true}, {});
    watch.ended(account_watch::step::repair, {}, {});
    watch.ended(account_watch::step::check_login, {}, {});
  }
  CHECK(has_substring(watch.failure(), "anonymous"));
  watch.audited({.created = "1"}, {});
  CHECK(watch.failure().empty());
}

} // namespace
} // namespace troupe::router
