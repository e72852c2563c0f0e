#include "tests/router/sql/merge/rounds.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::sql;

namespace {

constexpr auto merged_statements = std::to_array<std::string_view>({
  "select distinct a x , t.* , - b from t where a order by x desc , 2 limit 1 , 2 for update",
  "select a , count( distinct a , b ) , round( avg( b / 2 ) , 1 ) n from t group by 1 having n",
  "select case when sum( a ) between 1 and b then min( b ) else ( a , 1 ) end from t group by b",
  "select sql_calc_found_rows max( a ) + interval b day from t group by k order by 1 limit 3",
  "select distinct bit_or( a ) , ( select b from g ) from t group by a order by convert( 1 , c )",
  "select * , u.* from t , u /*! order by { d 'x' } , a */ fetch first 2 rows with ties",
});

constexpr auto merged_parts = std::to_array<std::string_view>(
  {"( ",    ") ",   "() ", ", ",        ". ",  "* ",       "' ",        "`",
   "case ", "end ", "as ", "interval ", "x ",  "collate ", "distinct ", "min( a ) ",
   "{ ",    "1 ",   "? ",  "order by ", "_a ", "row ",     "/*"});

std::string with_other_words(std::string_view text, random_source& random) {
  auto result = std::string{};
  while (!text.empty()) {
    const auto word = text.substr(0, text.substr(0, text.size() - 1).find(' ') + 1);
    const auto choice = random.below(30);
    result += choice < 2 ? any_of(merged_parts, random) : "";
    result += choice == 1 || choice == 2 ? "" : word.empty() ? text : word;
    text.remove_prefix(word.empty() ? text.size() : word.size());
  }
  return result;
}

/// Mostly as wide as the outermost list of the query.
query_result some_result(std::string_view query, random_source& random) {
  constexpr auto types
    = std::to_array<std::uint8_t>({8, 8, 8, 8, 246, 5, 7, 10, 16, 253});
  auto result = query_result{.columns = {int_column}};
  auto words = lexer{query, {}};
  auto depth = 0;
  for (auto x = words.next(); x.what != lexeme::kind::end; x = words.next()) {
    depth += x.is("(") ? 1 : x.is(")") ? -1 : 0;
    if (depth == 0 && x.is("from"))
      break;
    if (depth == 0 && x.is(","))
      result.columns.push_back({.name = "a", .type = types[random.below(types.size())]});
  }
  const auto asks_types = query.starts_with("SELECT operands.*");
  if (asks_types)
    result.columns.resize(2 * result.columns.size() - 3, int_column);
  if (random.below(30) == 0)
    result.columns.pop_back();
  for (auto i = asks_types ? 1 : random.below(3); i > 0; --i)
    result.rows.emplace_back(result.columns.size(), std::to_string(i));
  return result;
}

/// Returns whether there is an answer.
bool merge_some_results(sql::merge& merge, random_source& random) {
  auto rounds = 0;
  while (const auto round = merge.next()) {
    REQUIRE(++rounds <= 6);
    for (auto i = round->at == sql::merge_round::where::slots ? 2 : 1; i > 0; --i)
      if (const auto failure = merge.take(some_result(round->text.in("s"), random))) {
        REQUIRE(failure->code == not_supported);
        return false;
      }
  }
  const auto answer = merge.answer();
  for (const auto& row : answer.rows)
    REQUIRE(row.size() == answer.columns.size());
  return true;
}

} // namespace

TEST_CASE("sql merge: damaged statements and results end in an answer or a refusal") {
  auto random = random_source{1};
  auto answered = 0;
  for (auto i = 0; i < 5000; ++i) {
    const auto text = with_other_words(any_of(merged_statements, random), random);
    CAPTURE(text);
    const auto planned = plan_merge(text, {.is_mysql = i % 4 == 0});
    if (planned.index() == 0 || !std::get<1>(planned))
      continue;
    REQUIRE(!std::get<1>(planned)->outline().empty());
    answered += merge_some_results(*std::get<1>(planned), random) ? 1 : 0;
  }
  CHECK(answered > 200);
}

} // namespace troupe::router::test
