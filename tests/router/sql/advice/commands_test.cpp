#include "router/sql/advice/basis_wire.hpp"
#include "router/sql/advice/commands.hpp"
#include "router/sql/keeper/world.hpp"
#include "router/sql/map/map_wire.hpp"
#include "tests/support/source_path.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using sql::v1::SqlBasisQuery;

/// As a node without servers answers.
SqlBasisQuery::Reply basis_for(const parts::invocation& x) {
  const auto query = log_query(x);
  REQUIRE(query);
  auto map = sharding_map{};
  auto result = SqlBasisQuery::Reply{};
  for (const auto& note : or_throw(overlay_tables(map, query->overlay(), {})))
    result.mutable_overlay()->add_notes(note);
  result.mutable_overlay()->set_map(print_sql_map(map));
  result.set_merge_bytes_max(1 << 20);
  return result;
}

parts::invocation check_of(const std::string& file) {
  return {{"check", file, "shop"}, {{"--key", "orders=user_id"}}};
}

bool has(const std::string& text, std::string_view part) {
  return text.find(part) != text.npos;
}

TEST_CASE("sql check: logs that servers have written") {
  for (const std::string name : {"mariadb", "mysql", "mariadb_slow", "mysql_slow"}) {
    CAPTURE(name);
    const auto typed
      = check_of(test::source_path("tests/data/sql_logs/" + name + ".txt"));
    const auto report = check_sql_log(typed, basis_for(typed));
    REQUIRE(report);
    CAPTURE(report->json);
    CHECK(has(report->json, has(name, "slow") ? R"("slow log")" : R"("general log")"));
    CHECK(has(report->json, R"("verdict":"merged","count":1,)"));
    CHECK(has(report->json, R"("verdict":"needs several","count":1,)"));
    CHECK(has(report->json, R"("form":"update orders set note=? where user_id=?")"));
    CHECK(has(report->json, R"("form":"select note from orders where user_id = ?")"));
    CHECK(has(report->json, R"("form":"select group_concat(note) from orders")"));
    if (!has(name, "slow")) // The second is PREPARE in a query.
      CHECK(has(report->json, R"("verdict":"refused","count":2,)"));
  }
}

TEST_CASE("sql check: the flags name tables in several ways") {
  const auto query = log_query(
    {{"check", "log", "shop", "b=y:text", "c,shop.d"},
     {{"--key", "a=x"}, {"--global", ""}, {"--slots", "7"}}});
  REQUIRE(query);
  CHECK(
    query->overlay().ShortDebugString()
    == R"(database: "shop" slots: 7 tables { name: "a" key: "x" } )"
       R"(tables { name: "b" key: "y" has_text_key: true } tables { name: "c" } )"
       R"(tables { name: "d" })");
  for (const auto& flag : std::vector<std::pair<std::string, std::string>>{
         {"--key", "a"},
         {"--key", "a="},
         {"--key", "=x"},
         {"--key", "a=x,a=y"},
         {"--key", "a=x:int"},
         {"--global", ""},
         {"--slots", "0"},
         {"--slots", "257"},
         {"--slots", "4x"},
         {"--group", "g1"}})
    CHECK(!log_query({{"check", "log", "shop"}, {flag}}));
  CHECK(!log_query({{"check", "log", "shop", "countries"}, {}}));
  CHECK(!is_sql_log_check({{"check", "shop"}, {}}));
}

TEST_CASE("sql check: a definition that cannot be split is named") {
  auto query = log_query(check_of("log"))->overlay();
  auto orders = sql::definition{.columns = {{{"user_id"}}, {{"mail"}}}};
  auto map = sharding_map{};
  CHECK(has(
    or_throw(overlay_tables(map, query, {{"orders", orders}})).at(0), "Use an integer"));
  orders.columns[0].routed.what = table_column::kind::integer;
  CHECK(or_throw(overlay_tables(map, query, {{"orders", orders}})).empty());
  orders.unique_indexes["by_mail"] = {"mail"};
  CHECK(
    has(or_throw(overlay_tables(map, query, {{"orders", orders}})).at(0), "'by_mail'"));
  query.mutable_tables(0)->set_key("user");
  CHECK(
    try_call([&] {
      static_cast<void>(or_throw(overlay_tables(map, query, {{"orders", orders}})));
    })
    == ec::invalid_argument);
}

TEST_CASE("sql explain: the table shows a few pieces, and the JSON all") {
  const auto basis = *read_basis(basis_for(check_of("log")), "shop");
  const auto all = explain_sql("select * from orders", basis, {});
  CHECK(has(all.json, "`shop__31`"));
  CHECK(all.text.rows.back().at(1).text == "and 28 more; --json has all");
  CHECK(
    explain_sql("select count(*) from orders", basis, {}).text.rows.back().at(0).text
    == "merge");
  const auto two = explain_sql(
    "begin; delete from orders where user_id = 1; delete from orders where user_id = 2",
    basis, {});
  CHECK(has(two.json, R"("needs_several":true)"));
}

TEST_CASE("sql advice: any bytes become one line of UTF-8") {
  CHECK(shown_line(" é\n\x1b\xff ") == "é  ?");
  CHECK(shown_line("ééé", 2) == "éé...");
}

} // namespace
} // namespace troupe::router
