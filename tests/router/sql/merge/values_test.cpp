#include "router/sql/merge/fields.hpp"
#include "tests/router/sql/merge/rounds.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::sql;

namespace {

const auto enum_column = column_definition{.type = 254, .flags = 0x100};

/// Answers the round that asks for the types and collations of the operands.
std::string tell_types(
  merge_rounds& merge, merge_rounds::columns types, const char* collation = "binary") {
  const auto count = types.size();
  auto row = sql_values(count);
  row.resize(2 * count, collation);
  row.emplace_back("utf8mb4");
  types.resize(row.size(), text_column);
  return merge.one(types, {row});
}

} // namespace

TEST_CASE("sql merge values: equal numbers get one text, and times keep their order") {
  using enum merging::field::form;
  for (const auto& x :
       {std::pair{"00042", "42"},
        {"-0.050", "-0.05"},
        {"-0.00", "0"},
        {"100.0", "100"},
        {"0000-00-00", "0"},
        {"2020-01-02 03:04:05.60", "20200102030405.6"},
        {"-838:59:59", "-8385959"},
        {"-00:00:00.5", "-0.5"}})
    CHECK(merging::encode(number, x.first) == x.second);
  CHECK(merging::encode(real, "1e15") == merging::encode(real, "1000000000000000.00"));
  CHECK(merging::encode(real, "0.10000000000000002") == "0.10000000000000002");
  CHECK(merging::encode(hex, "'\\\xff") == "275cff");
  for (const auto how : {number, real, moment, address})
    for (const auto* text : {"", "1'", "1\\", R"(1")"})
      CHECK(!merging::encode(how, text));
}

TEST_CASE("sql merge values: a slave can tell the types, because no variable is read") {
  auto merge
    = merge_rounds{"SELECT a FROM t ORDER BY a", {.results = "latin1_swedish_ci"}};
  merge.one({text_column});
  CHECK_HAS(tell_types(merge, {text_column}, "latin1_bin"), "troupe_1), 'latin1' FROM");
}

TEST_CASE("sql merge values: a text is sorted by its own bytes, and sent as it came") {
  auto merge = merge_rounds{"SELECT a /* x */ FROM t ORDER BY a DESC LIMIT 1, 5"};
  CHECK_HAS(merge.one({text_column}), "SELECT a /* x */ FROM t ORDER BY a DESC    ");
  CHECK_HAS(
    tell_types(merge, {text_column}, "latin1_bin"), "COLLATION(operands.troupe_1)");
  CHECK(
    merge.slots({text_column, text_column}, {{{"é", "\xe9"}, {{}, {}}}, {{"z", "z"}}})
    == "SELECT a, CAST((a) AS BINARY) AS troupe_2 FROM t ORDER BY 1 DESC LIMIT 6");
  CHECK(
    merge.one({int_column}, {{"2"}, {"1"}, {"3"}})
    == R"(SELECT n FROM JSON_TABLE(_utf8mb4'[["7a"],["e9"],[null]]',_utf8mb4'$[*]' )"
       "COLUMNS(n FOR ORDINALITY,f0 VARCHAR(2) CHARACTER SET latin1 PATH _utf8mb4'$[0]',"
       "z0 VARCHAR(1) CHARACTER SET latin1 COLLATE latin1_bin PATH _utf8mb4'$.z')) AS slots "
       "ORDER BY COALESCE(z0,UNHEX(f0)) DESC, n LIMIT 6");
  CHECK(merge.answer().rows == merge_rounds::rows{{"z"}, {std::nullopt}});
}

TEST_CASE("sql merge values: a second column for a text keeps DISTINCT from its limit") {
  for (const auto& x :
       {std::pair{"utf8mb4_general_ci", "a FROM t LIMIT 5"},
        {"latin1_swedish_ci", "troupe_2 FROM t LIMIT 1000"}}) {
    auto merge = merge_rounds{"SELECT DISTINCT a FROM t LIMIT 5"};
    merge.one({text_column});
    tell_types(merge, {text_column}, x.first);
    CHECK_HAS(merge.slots({}, {}), x.second);
  }
}

TEST_CASE("sql merge values: a collation must be a name") {
  auto merge = merge_rounds{"SELECT a FROM t ORDER BY a"};
  merge.one({text_column});
  tell_types(merge, {text_column}, "x PATH");
  CHECK_HAS(merge.failure, "other columns or values");
}

TEST_CASE("sql merge values: long keys are MEDIUMTEXT, and the final query has a limit") {
  for (const auto bytes : {600, 9 << 20}) {
    auto merge = merge_rounds{"SELECT a FROM t ORDER BY a"};
    merge.one({text_column});
    tell_types(merge, {text_column});
    merge.slots({text_column}, {{{std::string(bytes, 'x')}, {"y"}}});
    const auto text = merge.one({int_column});
    if (bytes == 600)
      CHECK_HAS(
        text, "f0 MEDIUMTEXT CHARACTER SET latin1 PATH _utf8mb4'$[0]',z0 VARBINARY(1)");
    else
      CHECK_HAS(merge.failure, "16 MiB");
  }
}

TEST_CASE(
  "sql merge values: texts must differ in the part that a limited sort compares") {
  for (const auto common : {255, 256}) {
    auto merge = merge_rounds{"SELECT a, b FROM t ORDER BY a, b LIMIT 5"};
    merge.one({text_column, int_column});
    tell_types(merge, {text_column, int_column}, "utf8mb4_bin");
    const auto start = std::string(common, 'x');
    merge.slots({text_column, int_column}, {{{start + "b", "1"}}, {{start + "a", "2"}}});
    merge.one({int_column});
    CHECK(merge.failure.empty() == (common == 255));
  }
}

TEST_CASE("sql merge values: some types are not sorted by what they show") {
  for (const auto& x :
       {std::pair{enum_column, "CAST((a) AS UNSIGNED)"},
        {{.type = 16}, "CAST((a) AS UNSIGNED)"},
        {{.type = 4, .decimals = 31}, "(a) + 0e0"},
        {{.type = 7}, "IFNULL(UNIX_TIMESTAMP(a), 0)"}}) {
    auto merge = merge_rounds{"SELECT b FROM t ORDER BY a"};
    merge.one({int_column});
    tell_types(merge, {x.first});
    CHECK_HAS(merge.slots({}, {}), x.second);
  }
  const auto uuid = column_definition{.type = 254, .flags = 0xa0};
  auto merge = merge_rounds{"SELECT a FROM t ORDER BY a"};
  merge.one({uuid});
  merge.slots({uuid}, {{{"::1"}, {"a::"}}});
  CHECK_HAS(merge.one({int_column}), "ORDER BY CAST(f0 AS INET6)");
}

TEST_CASE("sql merge values: groups get the bytes of their rows, and of their maxima") {
  auto merge = merge_rounds{"SELECT a, MAX(b), AVG(k) FROM t GROUP BY a"};
  const auto average = decimal_column(4);
  merge.one({int_column, enum_column, average});
  tell_types(
    merge, {int_column, enum_column, decimal_column(0), int_column}, "latin1_bin");
  CHECK(
    merge.slots(
      {int_column, enum_column, average, text_column, decimal_column(0), int_column},
      {{{"007", "z", "1.0000", "z", "2", "2"}},
       {{"007", "é", "5.0000", "\xe9", "5", "1"}}})
    == "SELECT a, MAX(b), AVG(k), CAST((MAX(b)) AS BINARY) AS troupe_4, SUM(k) AS troupe_5, "
       "COUNT(k) AS troupe_6 FROM t GROUP BY 1 ORDER BY NULL LIMIT 1000");
  const auto text
    = merge.one({int_column, text_column, average}, {{"1", "\xe9", "2.3333"}});
  CHECK_HAS(
    text, "n, CAST(MAX(COALESCE(z1,UNHEX(f1))) AS BINARY), (SUM(f2) / SUM(f3)) FROM");
  CHECK_HAS(text, "f2 DECIMAL(2,0)");
  CHECK(merge.answer().rows == merge_rounds::rows{{"007", "é", "2.3333"}});
}

TEST_CASE(
  "sql merge values: the definitions of columns are those of the largest result") {
  auto merge = merge_rounds{"SELECT DISTINCT a FROM t"};
  merge.one({{.name = "as written", .type = 8}});
  merge.slots({{.name = "as printed", .type = 8, .flags = 0x8000}}, {{{"1"}}, {}});
  CHECK(
    merge.answer().columns
    == merge_rounds::columns{{.name = "as written", .type = 8, .flags = 0x8000}});
}

TEST_CASE("sql merge values: hidden digits of quotients count, or are refused") {
  const auto sum_of = [](const char* text, const char* first) {
    auto merge = merge_rounds{text};
    merge.one({decimal_column(4)});
    if (std::string{text} != "SELECT SUM(a / 3) FROM t")
      tell_types(merge, {decimal_column(4)});
    merge.slots(
      {decimal_column(4), decimal_column(30)}, {{{"", first}}, {{"", "1.000000"}}});
    const auto query = merge.one({int_column, decimal_column(4)});
    return merge.failure.empty() ? query : merge.failure;
  };
  CHECK_HAS(sum_of("SELECT SUM(a / 3) FROM t", "0.3333333330"), "ROUND(SUM(f0), 4)");
  CHECK_HAS(
    sum_of("SELECT ROUND(SUM(a / 3), 4) FROM t", "0.333333333"), "ROUND(SUM(f0), 4)");
  CHECK_HAS(sum_of("SELECT SUM(a / 3) * 3 FROM t", "0.333333333"), "quotients");
  CHECK_HAS(sum_of("SELECT SUM(a / 3) * 3 FROM t", "0.500000000"), "f0 DECIMAL(6,4)");
  CHECK_HAS(outline_of("SELECT SUM(a / 3), COUNT(DISTINCT b) FROM t"), "GROUP BY 3");
}

TEST_CASE("sql merge values: a sum of doubles keeps its fixed scale") {
  const auto fixed = column_definition{.type = 5, .decimals = 2};
  auto merge = merge_rounds{"SELECT SUM(a) FROM t"};
  merge.one({fixed});
  CHECK_HAS(merge.slots({fixed, double_column}, {{{"0.10", "0.1"}}}), "(SUM(a)) + 0e0");
  merge.one({int_column, double_column}, {{"1", "0.1"}});
  CHECK(merge.answer().rows == merge_rounds::rows{{"0.10"}});
}

TEST_CASE("sql merge values: a prepared statement gets all bits of a FLOAT") {
  const auto single = column_definition{.type = 4, .decimals = 31};
  auto merge = merge_rounds{"SELECT a FROM t LIMIT 1", {.needs_all_bits = true}};
  merge.one({single});
  CHECK_HAS(
    merge.slots({single, double_column}, {{{"1.23457", "1.2345677614212036"}}}),
    "a, (a) + 0e0");
  CHECK(merge.answer().rows == merge_rounds::rows{{"1.2345677614212036"}});
  CHECK(outline_of("SELECT a FROM t", {.needs_all_bits = true}) == "append");
}

TEST_CASE("sql merge values: a prepared statement is refused if its bits are uncertain") {
  const auto failure_of = [](const char* text) {
    auto merge = merge_rounds{text, {.needs_all_bits = true}};
    merge.one({{.type = 5, .decimals = 2}});
    return merge.failure;
  };
  CHECK_HAS(failure_of("SELECT a * 3 FROM t LIMIT 1"), "would round");
  CHECK_HAS(failure_of("SELECT ROUND(a, 2) * 3 FROM t LIMIT 1"), "would round");
  CHECK(failure_of("SELECT ROUND(a, 2) FROM t LIMIT 1") == "");
  CHECK(failure_of("SELECT MAX(t.a) FROM t") == "");
}

TEST_CASE("sql merge values: a formula is refused if the final query lacks its types") {
  const auto failure_of = [](const char* text, const column_definition& type) {
    auto merge = merge_rounds{text};
    merge.one({text_column});
    tell_types(merge, {type});
    return merge.failure;
  };
  CHECK_HAS(failure_of("SELECT MAX(a) + 1 FROM t", enum_column), "ENUM");
  CHECK_HAS(failure_of("SELECT HEX(MAX(a)) FROM t", {.type = 16}), "BIT");
  CHECK_HAS(
    failure_of("SELECT HEX(SUM(a)) FROM t", {.type = 5, .decimals = 2}), "fixed scale");
  CHECK_HAS(
    failure_of("SELECT JSON_ARRAY(MAX(a > 1)) FROM t", int_column), "JSON function");
  CHECK_HAS(failure_of("SELECT b FROM t ORDER BY a", {.type = 245}), "by JSON");
  CHECK_HAS(failure_of("SELECT BIT_OR(a) FROM t", text_column), "bytes");
  CHECK(failure_of("SELECT HEX(MAX(a)) FROM t", text_column) == "");
}

TEST_CASE("sql merge values: a formula is refused for dates that would change") {
  const auto failure_of = [](const char* mode, const char* date) {
    auto merge = merge_rounds{"SELECT YEAR(MAX(a)) FROM t", {.mode = mode}};
    merge.one({int_column});
    tell_types(merge, {{.type = 10}});
    merge.slots({{.type = 6}, {.type = 10}}, {{{std::nullopt, date}}});
    merge.one({int_column, int_column});
    return merge.failure;
  };
  CHECK(failure_of("", "0000-00-00") == "");
  CHECK(failure_of("NO_ZERO_DATE", "2020-02-29") == "");
  CHECK_HAS(failure_of("NO_ZERO_DATE", "0000-00-00"), "zero or invalid date");
  CHECK_HAS(failure_of("", "2021-02-29"), "zero or invalid date");
}

} // namespace troupe::router::test
