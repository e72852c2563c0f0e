#include "router/data/entry_kinds.hpp"
#include "router/sql/keeper/adoption.hpp"
#include "router/sql/keeper/requests.hpp"
#include "router/sql/map/map_wire.hpp"
#include "tests/router/sql/keeper/world_model.hpp"

#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::sql;

namespace {

/// After `backup`, the table `bills` was declared, and `shop__01` has moved to g2.
struct adoption_fixture {
  world_model world;
  job_scheduler jobs;
  mark_watch watch;
  std::string backup;
  sharding_map wanted;

  adoption_fixture() {
    shard_database(world, jobs, "shop", 2, {"g1"});
    backup = print_sql_map(current_map(world));
    world.servers["g1"]["shop"]["bills"] = {{"k"}};
    request_declaration(world, jobs, {"shop", "bills", table_layout::kind::split, "k"});
    world.servers["g1"].erase("shop__01");
    world.servers["g2"]["shop__01"]["bills"] = {{"k"}, true};
    wanted = update_map(world, [](sharding_map& x) {
               x.groups["shop__01"] = "g2";
             }).part_of("shop");
    watch.tick(world);
    world.servers["g2"]["shop__01"]["bills"].next_id = 70;
  }

  void set_map(std::optional<std::string> x) {
    set_entry(world, std::string{map_key}, std::move(x));
  }

  void restore() {
    set_map(std::nullopt);
    set_entry(world, sql_restored_entry_key, backup);
  }

  void check_refused(std::string_view part, const adoption_hints& hints = {}) {
    const auto why = try_call([&] { adopt_databases(world, hints); });
    REQUIRE(why);
    CHECK_MESSAGE(sentence_of(why).find(part) != std::string::npos, sentence_of(why));
    CHECK(current_map(world).groups.empty());
  }

  void check_adopted() {
    CHECK(current_map(world).part_of("shop") == wanted);
    CHECK(reserve_ids(world, "shop", "bills", 1, 0) == 70);
  }
};

} // namespace

TEST_CASE("sql adoption: a restore gets the map of the servers, whichever step fails") {
  auto start = adoption_fixture{};
  start.restore();
  auto x = adoption_fixture{};
  for (const auto what :
       {world_model::fault::loss_before, world_model::fault::loss_after})
    for (auto step = 0, has_failed = 1; has_failed != 0; ++step) {
      x.world.copy(start.world);
      x.world.plan(step, what);
      static_cast<void>(try_call([&x] { mark_watch{}.tick(x.world); }));
      has_failed = x.world.has_failed() ? 1 : 0;
      x.world.plan(-1, what);
      if (!current_map(x.world).groups.empty())
        CHECK(reserve_ids(x.world, "shop", "bills", 0, 0) == 70);
      mark_watch{}.tick(x.world);
      x.check_adopted();
      CHECK(x.world.read(sql_restored_entry_key).version == 0);
    }
}

TEST_CASE_FIXTURE(
  adoption_fixture, "sql adoption: a catalog that is set back waits for a person") {
  set_map(backup);
  CHECK(try_call([this] { check_marks(world, *world.connect("g2"), "shop__01"); }));
  watch.tick(world);
  CHECK(current_map(world).groups.empty());
  CHECK(world.alerts.contains("sql_map_outdated"));
  CHECK(try_call([this] { place_database(world, "shop", "g1"); }));
  CHECK(adopt_databases(world, {}) == "adopted: shop");
  check_adopted();
  watch.tick(world);
  CHECK(world.alerts.empty());
}

TEST_CASE_FIXTURE(
  adoption_fixture, "sql adoption: the former cluster finds its map outdated") {
  auto former = current_map(world);
  former.version += 1'000;
  restore();
  watch.tick(world);
  set_map(print_sql_map(former));
  watch.tick(world);
  CHECK(current_map(world).groups.empty());
}

TEST_CASE_FIXTURE(adoption_fixture, "sql adoption: a new keeper raises the counters") {
  mark_watch{}.tick(world);
  check_adopted();
}

TEST_CASE_FIXTURE(adoption_fixture, "sql adoption: what is unsure is refused") {
  restore();
  auto hints = adoption_hints{};
  SUBCASE("a group is down") {
    world.down = {"g2"};
    check_refused("g2 has no master");
    world.down.clear();
  }
  SUBCASE("a slot is lost") {
    auto slot = world.servers["g2"].extract("shop__01");
    check_refused("no group has shop__01");
    world.servers["g2"].insert(std::move(slot));
  }
  SUBCASE("a group is a clone of another") {
    const auto own = std::exchange(world.marks["g2"], world.marks["g1"]);
    check_refused("contradicts");
    world.marks["g2"] = own;
  }
  SUBCASE("a move and a declaration are in no mark") {
    world.marks.clear();
    world.servers["g1"]["shop__01"]["troupe_fence_0"];
    check_refused("interrupted in its pause");
    hints.values["shop__01"] = "g2";
    check_refused("shop.bills=COLUMN", hints);
    hints.values["shop.bills"] = "k";
  }
  SUBCASE("neither a mark nor the backup has the slots") {
    world.marks.clear();
    set_entry(world, sql_restored_entry_key, print_sql_map({.groups = {{"shop", "g1"}}}));
    check_refused("--slots");
    hints = {{{"shop", "g1"}, {"shop.bills", "k"}}, 1};
    check_refused("none of its slots", hints);
    hints.slots = 2;
  }
  adopt_databases(world, hints);
  check_adopted();
}

TEST_CASE_FIXTURE(adoption_fixture, "sql adoption: a refused mark raises an alert") {
  world.marks.erase("g2");
  world.intercept = [](const auto&, const std::string& x) -> std::optional<query_result> {
    if (!x.starts_with("REPLACE"))
      return std::nullopt;
    return query_result{.failure = sql_error{1114, "HY000", "The table is full"}};
  };
  mark_watch{}.tick(world);
  CHECK(world.alerts.contains("sql_marks_missing"));
}

} // namespace troupe::router::test
