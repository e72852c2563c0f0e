#include "router/sql/port/sums.hpp"

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

TEST_CASE("sql sums: the counts of an update are added, in the words of the server") {
  const auto sum = sum_writes(
    {{.affected = 2, .info = "Gefunden: 13  Geändert: 2  Warnungen: 0"},
     {.affected = 9, .info = "Gefunden: 9  Geändert: 9  Warnungen: 1", .warnings = 1}},
    "UPDATE t SET a = 1", {});
  CHECK(sum.affected == 11);
  CHECK(sum.warnings == 1);
  CHECK(sum.info == "Gefunden: 22  Geändert: 11  Warnungen: 1");
}

TEST_CASE("sql sums: a delete has no text") {
  const auto sum = sum_writes({{.affected = 1}, {.affected = 2}}, "DELETE FROM t", {});
  CHECK(sum.affected == 3);
  CHECK(sum.info.empty());
}

TEST_CASE("sql sums: pieces with a single row count as records") {
  CHECK(
    sum_writes({{.affected = 1}, {.affected = 2}}, "REPLACE t VALUES (1)", {}).info
    == "Records: 2  Duplicates: 1  Warnings: 0");
  CHECK(
    sum_writes(
      {{.affected = 0, .warnings = 1},
       {.affected = 3, .info = "Records: 3  Duplicates: 0  Warnings: 0"}},
      "insert low_priority ignore t VALUES (1)", {})
      .info
    == "Records: 4  Duplicates: 1  Warnings: 1");
}

TEST_CASE("sql sums: an error that only a single row causes becomes a refusal") {
  const auto null = sql_error{1048, "23000", "Column 'a' cannot be null"};
  CHECK(failure_of_piece(null, "ANSI_QUOTES").code == 1235);
  CHECK(failure_of_piece(null, "ANSI_QUOTES,STRICT_ALL_TABLES").code == 1048);
  CHECK(failure_of_piece({1062, "23000", "Duplicate entry"}, "").code == 1062);
}

TEST_CASE("sql sums: a copy must not write more rows than its home") {
  const auto plan = sql::plan{
    .what = sql::plan::kind::copies,
    .name = "shop",
    .pieces = {{"shop", ""}, {"shop__00", ""}}};
  auto x = write_results{.locks_gaps = false};
  CHECK(!x.take(plan, 0, {}, ""));
  CHECK(x.skips(plan, 1));
  CHECK(!x.take(plan, 0, {.affected = 2}, ""));
  CHECK(!x.skips(plan, 1));
  CHECK(!x.take(plan, 1, {.affected = 2}, ""));
  CHECK(x.take(plan, 1, {.affected = 3}, ""));
  CHECK(x.has_diverged);
}

TEST_CASE("sql sums: LIMIT is refused if two slots have the id") {
  const auto plan = sql::plan{
    .what = sql::plan::kind::write,
    .pieces = {{"a", ""}, {"b", ""}, {"c", ""}},
    .needs_one_slot = true};
  auto x = write_results{};
  CHECK(!x.take(plan, 0, {.affected = 1}, ""));
  CHECK(!x.take(plan, 1, {}, ""));
  CHECK(x.take(plan, 2, {.affected = 1}, ""));
}

TEST_CASE("sql sums: each dialect has its own way to fix the time") {
  CHECK(
    at_time("DELETE FROM t", "1.5", {})
    == "SET STATEMENT timestamp=1.5 FOR DELETE FROM t");
  CHECK(
    at_time("/* a */ DELETE FROM t", "1.5", {.is_mysql = true})
    == "/* a */ DELETE /*+ SET_VAR(timestamp=1.5) */ FROM t");
  CHECK(
    at_time("WITH c AS (SELECT 1 FOR UPDATE) UPDATE t", "1", {.is_mysql = true})
    == "WITH c AS (SELECT 1 FOR UPDATE) UPDATE /*+ SET_VAR(timestamp=1) */ t");
}

} // namespace
} // namespace troupe::router
