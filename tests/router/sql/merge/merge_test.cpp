#include "tests/router/sql/merge/rounds.hpp"

#include <optional>
#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::sql;

using table_rows = merge_rounds::rows;

TEST_CASE("sql merge: rows that nothing compares are appended") {
  for (const auto* text :
       {"SELECT a, (SELECT MAX(b) FROM g ORDER BY 1 LIMIT 1) FROM t WHERE a;",
        "SELECT a x FROM t USE INDEX FOR ORDER BY (i) HAVING x > 1 ORDER BY NULL",
        "SELECT t.limit, db.count(a), 'ORDER BY' FROM t -- LIMIT 1",
        "SELECT k, GROUP_CONCAT(a) FROM t GROUP BY k ORDER BY NULL"})
    CHECK(outline_of(text) == "append");
  CHECK(outline_of("SELECT COUNT(*) FROM t GROUP BY k", {.is_mysql = true}) == "append");
}

TEST_CASE("sql merge: a refusal names what cannot be merged") {
  for (const auto& x :
       {std::pair{
          "SELECT GROUP_CONCAT(a) FROM t GROUP BY b",
          "GROUP_CONCAT() from several slots. Add"},
        {"SELECT k FROM t GROUP BY k WITH ROLLUP", "ROLLUP"},
        {"SELECT a INTO @x FROM t", "this form"},
        {"SELECT a FROM t WINDOW w AS () ORDER BY a", "this form"},
        {"SELECT a FROM t UNION SELECT 1", "this form"},
        {"SELECT a FROM t ORDER BY a ORDER BY b", "this form"},
        {"SELECT (a} FROM t", "this form"},
        {"SELECT a FROM t LIMIT 1, 2 OFFSET 3", "this LIMIT"},
        {"SELECT a FROM t LIMIT 1 ROWS EXAMINED 9", "EXAMINED"},
        {"SELECT 1 FROM t HAVING COUNT(*) IN (SELECT a FROM g)", "subquery"},
        {"SELECT a + 1 x FROM t ORDER BY (SELECT x FROM g)", "alias"},
        {"SELECT a + 1 x, (SELECT x FROM g) y FROM t ORDER BY y", "alias"},
        {"SELECT a FROM t LIMIT 1 ORDER BY a", "this form"},
        {"SELECT (a FROM t", "this form"}})
    CHECK_HAS(outline_of(x.first), x.second);
  CHECK_HAS(
    outline_of("SELECT /*+ SET_VAR(a=1) */ a FROM t", {.is_mysql = true}), "SET_VAR");
}

TEST_CASE("sql merge: the work for a statement is bounded") {
  auto deep = std::string{"SELECT "};
  auto repeated
    = "SELECT CONCAT(a, '" + std::string(100'000, 'x') + "') FROM t ORDER BY 1";
  auto wide = std::string{"SELECT 1"};
  for (auto i = 0; i < 400; ++i) {
    deep += "ABS(";
    repeated += ", 1";
    wide.append(", MAX(a + ").append(std::to_string(i)).append(")");
  }
  CHECK_HAS(outline_of(deep + "SUM(a)" + std::string(400, ')') + " FROM t"), "levels");
  CHECK_HAS(outline_of(repeated), "uses of aliases");
  CHECK_HAS(outline_of(wide + " FROM t"), "more than 300");
}

TEST_CASE("sql merge: an alias hides a column only where a server says so") {
  CHECK_HAS(outline_of("SELECT -a a FROM t ORDER BY (a)"), "-a a FROM t ORDER BY 1 ");
  CHECK_HAS(outline_of("SELECT -a a FROM t ORDER BY a + 0"), ", a + 0 AS troupe_2 ");
  CHECK_HAS(outline_of("SELECT -a x FROM t ORDER BY x + 0"), ", (-a) + 0 AS troupe_2 ");
  CHECK_HAS(
    outline_of("SELECT -a a FROM t GROUP BY a"), "a AS troupe_2 FROM t GROUP BY 2");
  CHECK_HAS(outline_of("SELECT -a x FROM t GROUP BY x"), "-a x FROM t GROUP BY 1");
  CHECK_HAS(outline_of("SELECT MAX(b) a FROM t HAVING a > 1"), "((MAX(f1)) > 1)");
  CHECK_HAS(outline_of("SELECT MAX(b) a FROM t HAVING SUM(a)"), "SUM(a) AS troupe_2");
  CHECK_HAS(
    outline_of("SELECT a x, MAX(b) a FROM t GROUP BY 1 HAVING a > 1"),
    "a > 1 AS troupe_3");
}

TEST_CASE(
  "sql merge: an item says which table GROUP BY means, unless a join unites them") {
  CHECK_HAS(
    outline_of("SELECT u.a FROM t LEFT JOIN u USING (k) GROUP BY a"), "GROUP BY 1");
  CHECK_HAS(outline_of("SELECT u.a FROM t NATURAL LEFT JOIN u GROUP BY a"), "GROUP BY 2");
  CHECK_HAS(
    outline_of("SELECT u.a FROM t LEFT JOIN u USING (k, a) GROUP BY a"), "GROUP BY 2");
}

TEST_CASE("sql merge: an expression that is grouped twice stays so in the slots") {
  CHECK_HAS(
    outline_of("SELECT -a x, -a y FROM t GROUP BY x, y", {.mode = "ONLY_FULL_GROUP_BY"}),
    "GROUP BY 1, 2");
}

TEST_CASE("sql merge: LIMIT 0 finds no rows, whatever its offset is") {
  auto merge = merge_rounds{"SELECT a FROM t LIMIT 1, 0"};
  merge.slots({int_column}, {table_rows{{"1"}}, table_rows{{"2"}}});
  CHECK(merge.answer().rows.empty());
  CHECK(merge.found_rows() == 0);
}

TEST_CASE("sql merge: the last word of an item is not always an alias") {
  for (const std::string item :
       {"a + INTERVAL b DAY", "CASE a WHEN 1 THEN b END", "a IS NOT NULL", "a COLLATE c",
        "a LIKE 'x' 'y'", "a = x'41'", "a < DATE '2020-01-01'", "a DIV b"}) {
    CHECK_HAS(
      outline_of("SELECT " + item + " FROM t ORDER BY 1"), item + " FROM t ORDER BY 1");
    for (const auto* alias : {" n", " AS 'n'", " `N`"})
      CHECK_HAS(
        outline_of(("SELECT " + item).append(alias).append(" FROM t ORDER BY n + 1")),
        "(" + item + ") + 1 AS troupe_2");
  }
}

TEST_CASE("sql merge: slots compute the parts of a formula that have no aggregate") {
  const auto outline
    = outline_of("SELECT 1--COUNT(*), TIMESTAMPDIFF(DAY, a, MAX(b)) FROM t GROUP BY a "
                 "HAVING a BETWEEN 1 AND 2 OR COUNT(*) BETWEEN a AND 9");
  CHECK_HAS(outline, "a BETWEEN 1 AND 2 AS troupe_6");
  CHECK_HAS(outline, "1--CAST(SUM(f2) AS SIGNED), TIMESTAMPDIFF(DAY, (f1), MAX(f3))");
  CHECK_HAS(outline, "((f4) OR CAST(SUM(f2) AS SIGNED) BETWEEN (f1) AND 9) IS TRUE");
}

TEST_CASE("sql merge: groups of the key stay in their slots, unless a join gives NULL") {
  CHECK(
    outline_of("SELECT STD(a) FROM t LEFT JOIN u USING (k) GROUP BY t.k HAVING 1")
    == "each slot: SELECT STD(a), t.k AS troupe_2 FROM t LEFT JOIN u USING (k) GROUP BY t.k "
       "HAVING 1 ORDER BY 2 LIMIT 1000\none server: SELECT n FROM (the rows of the slots) "
       "ORDER BY f0, n LIMIT 18446744073709551615");
  CHECK_HAS(outline_of("SELECT STD(a) FROM t LEFT JOIN u ON 1 GROUP BY u.k"), "STD()");
  CHECK_HAS(outline_of("SELECT STD(a) FROM t RIGHT JOIN u ON 1 GROUP BY t.k"), "STD()");
}

TEST_CASE("sql merge: distinct keys are counted in their slots") {
  CHECK_HAS(outline_of("SELECT COUNT(DISTINCT a, k) FROM t"), "k) FROM t LIMIT");
  const auto outline = outline_of("SELECT COUNT(DISTINCT k), SUM(DISTINCT a) FROM t");
  CHECK_HAS(outline, "k AS troupe_3, a AS troupe_4 FROM t GROUP BY 3, 4");
  CHECK_HAS(outline, "COUNT(DISTINCT f0), SUM(DISTINCT f1)");
}

TEST_CASE("sql merge: a slot gets the limit only if its first rows suffice") {
  for (const auto* text :
       {"SELECT a FROM t ORDER BY b LIMIT 2, 3", "SELECT DISTINCT a FROM t LIMIT 5",
        "SELECT a FROM t ORDER BY b OFFSET 2 ROWS FETCH NEXT 3 ROWS ONLY",
        "SELECT SUM(b) FROM t GROUP BY a DESC LIMIT 3 OFFSET 2"})
    CHECK_HAS(outline_of(text), " LIMIT 5\n");
  CHECK_HAS(
    outline_of("SELECT a FROM t ORDER BY a", {.select_limit = "5"}), " LIMIT 5\n");
  for (const auto* text :
       {"SELECT DISTINCT a FROM t ORDER BY b LIMIT 5",
        "SELECT a FROM t GROUP BY a ORDER BY SUM(b) LIMIT 5",
        "SELECT a FROM t GROUP BY a, b ORDER BY a LIMIT 5",
        "SELECT a FROM t GROUP BY a HAVING SUM(b) LIMIT 5",
        "SELECT COUNT(DISTINCT b) FROM t GROUP BY a LIMIT 5",
        "SELECT SQL_CALC_FOUND_ROWS DISTINCT a FROM t LIMIT 5",
        "SELECT a FROM t ORDER BY a LIMIT 1, 18446744073709551615"})
    CHECK_HAS(outline_of(text), " LIMIT 1000\n");
}

TEST_CASE("sql merge: only an order other than that of the groups needs a last term") {
  CHECK_HAS(
    outline_of("SELECT a FROM t GROUP BY a", {.mode = "ONLY_FULL_GROUP_BY"}),
    "ORDER BY f0 LIMIT");
  CHECK_HAS(
    outline_of("SELECT a FROM t GROUP BY a, b ORDER BY a"), "ORDER BY f0, 1 LIMIT");
}

TEST_CASE("sql merge: ONLY_FULL_GROUP_BY accepts both queries") {
  const auto* text = "SELECT a + 1 x FROM t GROUP BY x HAVING x > 2 AND COUNT(*)";
  const auto mariadb = outline_of(text, {.mode = "ONLY_FULL_GROUP_BY"});
  CHECK_HAS(mariadb, "MIN((a + 1) > 2) AS troupe_2");
  CHECK_HAS(mariadb, "SELECT MIN(n), ");
  CHECK_HAS(outline_of(text, {true, "ONLY_FULL_GROUP_BY"}), "ANY_VALUE((a + 1) > 2)");
}

TEST_CASE("sql merge: LIMIT alone takes one round, whatever the order of the results") {
  const auto first = table_rows{{"1"}, {"9"}};
  const auto second = table_rows{{"2"}, {"3"}};
  for (const auto is_swapped : {false, true}) {
    auto merge = merge_rounds{"SELECT a FROM `s`.t LIMIT 1,2 FOR UPDATE"};
    CHECK(
      merge.slots(
        {int_column}, {is_swapped ? second : first, {}, is_swapped ? first : second})
      == "SELECT a FROM `s__01`.t           LIMIT 3  FOR UPDATE");
    CHECK(merge.answer().rows == table_rows{{"9"}, {"2"}});
    CHECK(merge.found_rows() == 3);
  }
}

TEST_CASE("sql merge: SQL_CALC_FOUND_ROWS counts in a round of its own") {
  auto merge = merge_rounds{"SELECT SQL_CALC_FOUND_ROWS a FROM t WHERE b LIMIT 1"};
  CHECK(merge.slots({int_column}, {{{"1"}}, {{"2"}}}).find("CALC") == std::string::npos);
  CHECK(
    merge.slots({int_column}, {{{"40"}}, {{"2"}}})
    == "SELECT COUNT(*) FROM t WHERE b LIMIT 1");
  CHECK(merge.answer().rows.size() == 1);
  CHECK(merge.found_rows() == 42);
}

TEST_CASE("sql merge: a server reports a parameter in LIMIT") {
  auto merge = merge_rounds{"SELECT a FROM t ORDER BY a LIMIT ?"};
  CHECK(merge.one({int_column}) == "SELECT a FROM t ORDER BY a LIMIT ?");
  CHECK_HAS(merge.failure, "this LIMIT");
}

TEST_CASE("sql merge: ties exceed the count") {
  auto merge = merge_rounds{"SELECT a FROM t ORDER BY a FETCH FIRST ROW WITH TIES"};
  merge.one({int_column});
  CHECK_HAS(merge.slots({int_column}, {{{"1"}}, {{"1"}}, {{"2"}}}), "1 ROWS WITH TIES");
  CHECK_HAS(
    merge.one({int_column}, {{"1"}, {"2"}}), "BY f0 FETCH FIRST 1 ROWS WITH TIES");
  CHECK(merge.answer().rows == table_rows{{"1"}, {"1"}});
}

TEST_CASE("sql merge: the columns of stars come from a server") {
  const auto of = [](const char* table, const char* name) {
    return column_definition{.table = table, .name = name, .type = 8};
  };
  const auto end = of("", "troupe_end_of_star");
  auto merge = merge_rounds{"SELECT u.*, 1, t.* FROM t, u ORDER BY 3, a"};
  merge.one({of("u", "a"), of("", "1"), of("t", "b`"), of("t", "k")});
  CHECK_HAS(
    merge.one({end, of("u", "a"), end, of("t", "b`"), of("t", "k"), end}),
    ", u.*, 1 AS troupe_end_of_star, t.*, ");
  CHECK_HAS(merge.slots({}, {}), "SELECT u.*, 1, t.* FROM t, u ORDER BY 3, 1 ");
}

TEST_CASE("sql merge: a column of a derived table wins against an alias") {
  auto merge = merge_rounds{"SELECT a + 1 x FROM (TABLE t) d GROUP BY x"};
  merge.one({int_column});
  CHECK_HAS(merge.one({int_column, {.name = "troupe_end_of_star"}}), "SELECT *, ");
  CHECK_HAS(merge.one({}), "(SELECT x AS troupe_1 FROM (TABLE t) d GROUP BY 1 LIMIT 0)");
}

TEST_CASE("sql merge: one slot gives the aggregates of no rows") {
  auto merge = merge_rounds{"SELECT a, COUNT(*) FROM t"};
  merge.one({int_column, int_column});
  CHECK_HAS(merge.slots({int_column, int_column}, {{}, {}}), "HAVING COUNT(*) > 0");
  const auto nothing = table_rows{{std::nullopt, "0"}};
  CHECK(
    merge.one({int_column, int_column}, nothing) == "SELECT a, COUNT(*) FROM t LIMIT 1 ");
  CHECK(merge.answer().rows == nothing);

  // COUNT(*) would keep a server from taking the maximum from an index.
  CHECK_HAS(outline_of("SELECT MAX(a) FROM t"), "SELECT MAX(a) FROM t LIMIT");
}

TEST_CASE("sql merge: too many rows, and results that do not fit, are refused") {
  const auto sorting = [] {
    auto result = merge_rounds{"SELECT a FROM t ORDER BY a"};
    result.one({int_column});
    return result;
  };
  auto large = sorting();
  large.slots({int_column}, {table_rows(1000, {"1"})});
  CHECK(large.failure == merge_too_large(4995).text);

  auto wider = sorting();
  wider.slots({int_column, int_column}, {{}});
  CHECK_HAS(wider.failure, "other columns");

  auto no_number = sorting();
  no_number.slots({int_column}, {{{"1"}, {"1'"}}});
  CHECK(no_number.one({int_column}) == "SELECT 1 LIMIT 0");
  CHECK_HAS(no_number.failure, "other columns or values");

  for (const auto* number : {"0", "1", "3"}) {
    auto wrong_row = sorting();
    wrong_row.slots({int_column}, {{{"1"}, {"2"}}});
    wrong_row.one({int_column}, {{"1"}, {number}});
    CHECK_HAS(wrong_row.failure, "other columns or values");
  }
}

} // namespace troupe::router::test
