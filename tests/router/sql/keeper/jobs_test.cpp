#include "router/sql/keeper/definitions.hpp"
#include "router/sql/keeper/jobs.hpp"
#include "router/sql/keeper/requests.hpp"
#include "tests/router/sql/keeper/world_model.hpp"

#include <algorithm>
#include <limits>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;
using fault = world_model::fault;
using names = std::vector<std::string>;
using interception = std::optional<query_result>;

const auto duplicate = sql_error{1062, "23000", "Duplicate entry"};
const auto schemas_with_orders
  = names{"shop__00", "shop__01", "shop__02", "shop__03", "shop"};

/// `shop` with its home and two slots in g1, and two slots in g2.
struct shop_fixture {
  world_model world;
  job_scheduler jobs;
  std::uint64_t last_ticket = 0;

  void shard() { shard_database(world, jobs, "shop", 4, {}); }

  void declare() {
    request_declaration(world, jobs, {"shop", "orders", table_layout::kind::split, "k"});
  }

  void create() {
    shard();
    declare();
    REQUIRE_FALSE(execute("CREATE TABLE `orders` (k").failure);
  }

  model_schema& schema(const std::string& name) {
    return world.servers[name == "shop__02" || name == "shop__03" ? "g2" : "g1"].at(name);
  }

  /// Returns false after a failure. A keeper that has died is replaced.
  bool survives(const std::function<void()>& what) {
    try {
      return !try_call(what);
    } catch (const keeper_death&) {
      world.drop_started();
      world.alerts.clear();
      ++world.term;
      jobs.forget();
      return false;
    }
  }

  void pass_a_second() {
    world.sleep(1s);
    survives([this] { jobs.look_after(world); });
    survives([this] { world.run_started(); });
  }

  void repeat(const std::function<bool()>& attempt) {
    auto is_done = false;
    for (auto i = 0; i < 40 && !(survives([&] { is_done = attempt(); }) && is_done); ++i)
      pass_a_second();
    REQUIRE(is_done);
  }

  opened_job open(const std::string& statement, table_job::kind what = {}) {
    auto result = opened_job{};
    const auto wanted = table_job{
      .what = what,
      .ticket = ++last_ticket,
      .tables = {"orders"},
      .statement = statement};
    repeat([&] {
      result = jobs.open(world, "shop", wanted);
      return result.job != 0 || result.failure;
    });
    return result;
  }

  job_outcome finish(std::uint64_t job, bool gives_up = false) {
    auto result = std::optional<job_outcome>{};
    repeat([&] { return jobs.start(world, "shop", job, gives_up), true; });
    repeat([&] { return (result = jobs.await(world, "shop", job)).has_value(); });
    return *result;
  }

  /// As a port does it.
  job_outcome execute(const std::string& statement) {
    const auto opened = open(statement);
    if (opened.failure)
      return {0, opened.failure};
    const auto why = world_model::define(schema("shop__try"), statement);
    const auto outcome = finish(opened.job, why.has_value());
    return why ? job_outcome{opened.job, why} : outcome;
  }

  void check_columns(const names& wanted) {
    for (const auto& x : schemas_with_orders)
      CHECK(schema(x).at("orders").columns == wanted);
    pass_a_second();
    const auto map = current_map(world);
    CHECK(map.find("shop", "orders")->columns.size() == wanted.size());
    CHECK(map.find("shop")->job == 0);
    CHECK(world.alerts.empty());
  }

  void stop_halfway() {
    create();
    world.refusing["shop__02"] = duplicate;
    const auto outcome = execute("ALTER orders ADD c");
    REQUIRE(outcome.failure);
    CHECK(outcome.failure->code == duplicate.code);
    CHECK(outcome.failure->text.find("3 of 5 schemas lack") != std::string::npos);
  }
};

/// Runs `act` once for each of its steps and each kind of failure there.
void at_each_step(
  const std::function<void(shop_fixture&)>& prepare,
  const std::function<void(shop_fixture&)>& act,
  const std::function<void(shop_fixture&)>& check) {
  auto start = shop_fixture{};
  prepare(start);
  for (const auto what :
       {fault::death_before, fault::death_after, fault::loss_before, fault::loss_after})
    for (auto step = 0;; ++step) {
      CAPTURE(step);
      CAPTURE(static_cast<int>(what));
      auto x = shop_fixture{};
      x.world.copy(start.world);
      x.last_ticket = start.last_ticket;
      x.world.plan(step, what);
      act(x);
      const auto has_failed = x.world.has_failed();
      x.world.plan(-1, what);
      check(x);
      if (!has_failed) {
        CHECK(step > 10);
        break;
      }
    }
}

std::string refusal_of(const std::function<void()>& what) {
  const auto why = try_call(what);
  return why ? sentence_of(why) : "none";
}

#define CHECK_REFUSED(call, part)                                                        \
  do {                                                                                   \
    const auto refusal = refusal_of([&] { call; });                                      \
    CHECK_MESSAGE(refusal.find(part) != std::string::npos, refusal);                     \
  } while (false)

} // namespace

TEST_CASE("sql jobs: each schema is altered once, whichever step fails") {
  at_each_step(
    &shop_fixture::create,
    [](shop_fixture& x) { CHECK_FALSE(x.execute("ALTER orders ADD c").failure); },
    [](shop_fixture& x) {
      x.check_columns({"k", "c"});
    });
}

TEST_CASE("sql jobs: a failure repeats a TRUNCATE in one schema at most") {
  at_each_step(
    &shop_fixture::create,
    [](shop_fixture& x) { CHECK_FALSE(x.execute("TRUNCATE orders").failure); },
    [](shop_fixture& x) {
      auto total = 0;
      for (const auto& name : schemas_with_orders) {
        CHECK(x.schema(name).at("orders").truncations >= 1);
        total += x.schema(name).at("orders").truncations;
      }
      CHECK(total <= 6);
    });
}

TEST_CASE("sql jobs: sharding, declaring and unsharding can be repeated after any step") {
  at_each_step(
    [](shop_fixture& x) { x.world.servers["g1"]["shop"]["orders"] = {{"k"}}; },
    [](shop_fixture& x) {
      x.repeat([&x] { return x.shard(), true; });
      x.repeat([&x] { return x.declare(), true; });
    },
    [](shop_fixture& x) {
      x.check_columns({"k"});
      CHECK(x.world.servers["g2"].at("shop").empty());
    });
  at_each_step(
    &shop_fixture::shard,
    [](shop_fixture& x) {
      x.repeat([&x] { return !unshard_database(x.world, x.jobs, "shop").empty(); });
    },
    [](shop_fixture& x) {
      CHECK(x.world.servers["g1"].size() == 1);
      CHECK(x.world.servers["g2"].empty());
      CHECK(current_map(x.world).groups.size() == 1);
      x.create();
    });
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: a failure in the first slot changes nothing") {
  create();
  world.refusing["shop__00"] = duplicate;
  CHECK(execute("ALTER orders ADD c").failure == duplicate);
  check_columns({"k"});
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: a later failure stops the job") {
  stop_halfway();
  CHECK(schemas_left(jobs.stopped().at("shop")) == names{"shop", "shop__02", "shop__03"});
  CHECK(world.alerts.contains("sql_job_stopped"));
  CHECK(current_map(world).find("shop")->job != 0);
  SUBCASE("the same statement goes on") {
    CHECK(execute("ALTER orders ADD c").failure);
    world.refusing.clear();
    CHECK_FALSE(execute("ALTER orders ADD c").failure);
    check_columns({"k", "c"});
  }
  SUBCASE("a person lets it go on") {
    world.refusing.clear();
    jobs.resume(world, "shop", false);
    check_columns({"k", "c"});
  }
  SUBCASE("only the statement that undoes it is accepted in its place") {
    CHECK(execute("ALTER orders ADD d").failure->code == 1235);
    CHECK(jobs.stopped().at("shop").statement == "ALTER orders ADD c");
    CHECK_FALSE(execute("ALTER orders DROP c").failure);
    check_columns({"k"});
  }
  SUBCASE("rights are copied meanwhile") {
    CHECK_FALSE(finish(open({}, table_job::kind::rights).job).failure);
    CHECK(jobs.stopped().contains("shop"));
  }
  SUBCASE("a person abandons it") {
    jobs.resume(world, "shop", true);
    CHECK(current_map(world).find("shop")->job == 0);
    CHECK(world.alerts.empty());
  }
  SUBCASE("the database is dropped") {
    world.servers["g1"].erase("shop");
    CHECK_FALSE(finish(open({}, table_job::kind::drop).job).failure);
    CHECK(schema("shop__03").empty());
    CHECK(jobs.stopped().empty());
  }
}

TEST_CASE("sql jobs: an undoing statement reaches each changed slot once") {
  at_each_step(
    &shop_fixture::stop_halfway,
    [](shop_fixture& x) { CHECK_FALSE(x.execute("ALTER orders DROP c").failure); },
    [](shop_fixture& x) { x.check_columns({"k"}); });
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: a locked table is tried again, for a minute") {
  create();
  world.locked["shop__00"] = 5;
  CHECK(execute("ALTER orders ADD c").affected == 5);
  world.locked["shop__00"] = 1'000;
  CHECK(execute("ALTER orders ADD d").failure->code == 1205);
  check_columns({"k", "c"});
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: nothing begins while a group has no master") {
  create();
  world.down = {"g2"};
  CHECK(execute("ALTER orders ADD c").failure->text.find("g2") != std::string::npos);
  check_columns({"k"});
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: a job and a move exclude each other") {
  create();
  const auto begun = current_map(world).find("shop")->jobs_begun;
  update_map(world, [](sharding_map& x) { x.held = {"shop__01"}; });
  CHECK(
    jobs.open(world, "shop", {.what = table_job::kind::rights, .ticket = 9}).job == 0);
  update_map(world, [](sharding_map& x) { x.held.clear(); });
  const auto job = open("TRUNCATE orders").job;
  CHECK(current_map(world).find("shop")->job == job);
  CHECK(current_map(world).find("shop")->jobs_begun > begun);
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: a reservation ends after 30 seconds") {
  create();
  const auto forgotten = open("TRUNCATE orders").job;
  const auto before = world.now();
  CHECK_FALSE(execute("ALTER orders ADD c").failure);
  CHECK(world.now() - before >= 30s);
  CHECK(finish(forgotten).failure);
  CHECK(schema("shop__00").at("orders").truncations == 0);
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: a former keeper cannot go on") {
  create();
  auto former = job_work{world, "shop"};
  ++world.term;
  CHECK(open("TRUNCATE orders").job != 0);
  --world.term;
  CHECK(try_call([&] { former.save(); }) == ec::cancelled);
  CHECK(try_call([&] { static_cast<void>(former.control("g1")); }) == ec::cancelled);
  CHECK(try_call([&] { former.change_map([](auto&, auto&) {}); }) == ec::cancelled);
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: rows in any slot protect the key") {
  create();
  schema("shop__03").at("orders").has_rows = true;
  CHECK(execute("ALTER orders DROP k").failure->code == 1235);
  check_columns({"k"});
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: the rows of a dropped model do not return") {
  create();
  schema("shop").clear();
  CHECK(execute("CREATE TABLE `orders` (k").failure->code == 1235);
}

TEST_CASE_FIXTURE(
  shop_fixture, "sql jobs: DROP empties the slots only if the home is gone") {
  create();
  CHECK(finish(open({}, table_job::kind::drop).job).failure);
  check_columns({"k"});
  world.servers["g1"].erase("shop");
  CHECK_FALSE(finish(open({}, table_job::kind::drop).job).failure);
  CHECK(schema("shop__02").empty());
  CHECK(current_map(world).find("shop", "orders")->columns.empty());
}

TEST_CASE_FIXTURE(shop_fixture, "sql requests: what is in the way is named") {
  SUBCASE("two databases of one name") {
    world.servers = {{"g1", {{"shop", {}}}}, {"g2", {{"shop", {}}}}};
    CHECK_REFUSED(shard(), "g1 and g2 both have a database 'shop'");
  }
  SUBCASE("the name of a slot") {
    world.servers["g2"]["shop__old"];
    CHECK_REFUSED(shard(), "'shop__old'");
  }
  SUBCASE("an old node") {
    world.nodes.push_back({"n2", "no method", true});
    CHECK_REFUSED(shard(), "n2 has a release");
  }
  SUBCASE("names") {
    CHECK_REFUSED(shard_database(world, jobs, "b\xc3\xa4r", 4, {}), "ASCII");
    CHECK_REFUSED(shard_database(world, jobs, std::string(58, 'x'), 4, {}), "too long");
    CHECK_REFUSED(shard_database(world, jobs, "shop", 4, {"g9"}), "no group 'g9'");
  }
  SUBCASE("a database in another group") {
    world.servers["g1"]["shop"];
    CHECK_REFUSED(place_database(world, "shop", "g2"), "sql move shop g2");
  }
  CHECK(current_map(world).version == 0);
}

TEST_CASE_FIXTURE(
  shop_fixture, "sql requests: a declaration changes only without a table") {
  shard();
  request_declaration(
    world, jobs, {"shop", "orders", table_layout::kind::apart, {}, "g2"});
  CHECK(current_map(world).group_of("shop__t1") == "g2");
  request_declaration(world, jobs, {"shop", "orders"});
  CHECK(current_map(world).find("shop", "orders") == nullptr);
  CHECK(current_map(world).group_of("shop__t1").empty());
  CHECK_FALSE(world.servers["g2"].contains("shop__t1"));
  schema("shop")["orders"] = {{"k"}, true};
  CHECK_REFUSED(declare(), "load the dump through the port");
  schema("shop")["orders"].has_rows = false;
  declare();
  declare();
  CHECK_REFUSED(
    request_declaration(world, jobs, {"shop", "orders"}), "declared otherwise");
  CHECK_REFUSED(unshard_database(world, jobs, "shop"), "has the table 'orders'");
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: a late start does not begin another attempt") {
  stop_halfway();
  const auto late = open("ALTER orders ADD c").job;
  const auto untried = open("DROP orders").job;
  CHECK(untried != late);
  CHECK(finish(late).failure->code == 1205);
  CHECK_FALSE(jobs.await(world, "shop", untried));
  CHECK(finish(untried, true).failure->code == 1317);
  CHECK(jobs.stopped().contains("shop"));
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: no other statement ends a stopped TRUNCATE") {
  create();
  world.refusing["shop__02"] = duplicate;
  REQUIRE(execute("TRUNCATE orders").failure);
  world.refusing.clear();
  const auto other = execute("TRUNCATE orders WAIT 1");
  REQUIRE(other.failure);
  CHECK(other.failure->code == 1235);
  CHECK_FALSE(execute("TRUNCATE orders").failure);
  CHECK(schema("shop__03").at("orders").truncations == 1);
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: the map gets the columns before the rights") {
  create();
  world.intercept = [this](const auto&, const std::string& text) -> interception {
    if (text.ends_with("mysql.user") && schema("shop").at("orders").columns.size() == 2)
      return query_result{.failure = duplicate};
    return std::nullopt;
  };
  CHECK(execute("ALTER orders ADD c").failure);
  CHECK(current_map(world).find("shop", "orders")->columns.size() == 2);
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: rights are copied beside a definition") {
  create();
  const auto job = open("TRUNCATE orders").job;
  REQUIRE_FALSE(world_model::define(schema("shop__try"), "TRUNCATE orders"));
  jobs.start(world, "shop", job, false);
  auto visited = std::set<std::string>{};
  world.intercept = [&](const std::string& group, const std::string& text) {
    CHECK_FALSE(text.starts_with("SELECT GET_LOCK"));
    if (text.ends_with("mysql.user"))
      visited.insert(group);
    return interception{};
  };
  const auto rights
    = jobs.open(world, "shop", {.what = table_job::kind::rights, .ticket = 99});
  world.intercept = nullptr;
  CHECK(visited.size() == 2);
  CHECK_FALSE(finish(rights.job).failure);
  CHECK_FALSE(jobs.await(world, "shop", job));
  CHECK_FALSE(finish(job).failure);
}

TEST_CASE_FIXTURE(shop_fixture, "sql jobs: a copy is committed only under the lock") {
  create();
  auto seen = names{};
  auto has_lock = true;
  world.intercept = [&](const auto&, const std::string& text) -> interception {
    seen.push_back(text);
    if (text.starts_with("SELECT COLUMN_NAME"))
      return query_result{.rows = {sql_values{"k", "int"}}};
    if (text.starts_with("SELECT COUNT"))
      return query_result{
        .rows = {sql_values{text.find("__03") == text.npos ? "0" : "1"}}};
    has_lock = has_lock && !text.starts_with("DELETE");
    if (text == "SELECT 1" && !has_lock)
      fail_task(ec::link_lost, "the home has another master");
    return text.starts_with("SELECT GET_LOCK") ? interception{} : query_result{};
  };
  const auto shop = spread{current_map(world), "shop"};
  CHECK_REFUSED(compare_copies(world, shop, "orders", true), "another master");
  CHECK(std::ranges::count(seen, "COMMIT") == 0);
  CHECK(std::ranges::count(seen, "SET SESSION wait_timeout = 60") == 2);
  CHECK(std::ranges::count(seen, "SELECT GET_LOCK('copies/shop', 1)") == 2);
}

TEST_CASE_FIXTURE(shop_fixture, "sql requests: a table changes while it is declared") {
  shard();
  auto& model = schema("shop")["orders"];
  model.columns = {"k"};
  SUBCASE("it gets rows before the job goes on") {
    world.down = {"g2"};
    CHECK_REFUSED(declare(), "has stopped");
    world.down.clear();
    model.has_rows = true;
    CHECK_REFUSED(jobs.resume(world, "shop", false), "has rows");
    CHECK(current_map(world).find("shop", "orders") == nullptr);
    CHECK(current_map(world).find("shop")->job == 0);
    CHECK(schema("shop__00").empty());
  }
  SUBCASE("the server gives ids until the ports follow") {
    world.intercept = [&](const auto&, const auto&) {
      if (current_map(world).find("shop", "orders") != nullptr)
        model.next_id = 8;
      return interception{};
    };
    declare();
    CHECK(reserve_ids(world, "shop", "orders", 1, 0) == 8);
  }
}

TEST_CASE_FIXTURE(
  shop_fixture, "sql requests: a table with a view cannot become global") {
  shard();
  world.intercept = [](const auto&, const std::string& text) -> interception {
    if (text.find(".VIEWS") == text.npos)
      return std::nullopt;
    return query_result{.rows = {sql_values{"shop", "v", "select k from `lands`", ""}}};
  };
  CHECK_REFUSED(
    request_declaration(world, jobs, {"shop", "lands", table_layout::kind::global}),
    "the view shop.v");
}

TEST_CASE_FIXTURE(shop_fixture, "sql requests: only utf8mb4 makes a text a key") {
  shard();
  for (const std::string set : {"utf8mb4", "utf8mb3", "ascii"}) {
    world.intercept = [&set](const auto&, const std::string& text) -> interception {
      if (!text.starts_with("SELECT TABLE_NAME, COLUMN_NAME"))
        return std::nullopt;
      return query_result{
        .rows
        = {sql_values{"t", "k", "varchar", "", "9", set, set + "_nopad_bin", "", ""}}};
    };
    const auto all = read_definitions(*world.connect("g1"), "shop");
    CHECK(
      (all.at("t").columns.at(0).routed.what == table_column::kind::text)
      == (set == "utf8mb4"));
  }
}

TEST_CASE("sql requests: a command waits for a node that follows an old map") {
  auto world = world_model{};
  world.nodes.push_back({.name = "n2", .has_port = true});
  CHECK_REFUSED(place_database(world, "blog", "g2"), "n2 does not follow");
  world.nodes.back().map_version = 1;
  CHECK(place_database(world, "blog", "g2") == "'blog' belongs to the group g2");
}

TEST_CASE("sql ids: none is given twice, whichever step fails") {
  auto world = world_model{};
  auto highest = std::uint64_t{0};
  for (const auto what : {fault::loss_before, fault::loss_after})
    for (auto step = 0; step < 4; ++step) {
      world.plan(step, what);
      for (auto i = 0; i < 3; ++i)
        static_cast<void>(try_call([&] {
          const auto first = reserve_ids(world, "shop", "orders", 10, 0);
          CHECK(first > highest);
          highest = first + 9;
        }));
    }
  CHECK(reserve_ids(world, "shop", "orders", 0, 5'000) == 5'001);
  CHECK(reserve_ids(world, "shop", "orders", 2, 7) == 5'001);
  CHECK(reserve_ids(world, "shop", "orders", 0, 0) == 5'003);
  CHECK(reserve_ids(world, "shop", "items", 1, 0) == 1);
  constexpr auto last = std::numeric_limits<std::uint64_t>::max();
  CHECK_REFUSED(reserve_ids(world, "shop", "orders", 2, last - 1), "used up");
}

} // namespace troupe::router::test
