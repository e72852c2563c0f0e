// Damages logins, parameters, statements with their merges, binlogs and query logs.
#include "router/sql/advice/query_log.hpp"
#include "router/sql/moves/binlog.hpp"
#include "router/sql/protocol/login.hpp"
#include "router/sql/protocol/rewrite.hpp"
#include "router/sql/protocol/statement.hpp"
#include "router/sql/relay/parameters.hpp"
#include "tests/router/sql/plan/shop.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::sql;
using namespace troupe::router::test;
using namespace std::literals;

namespace {

constexpr auto sql_bits = std::array{
  "("sv,
  ")"sv,
  ","sv,
  "'"sv,
  "`"sv,
  "/*!"sv,
  "*"sv,
  " DISTINCT "sv,
  " AS a "sv,
  "SUM("sv,
  "/0"sv,
  " DESC"sv,
  "99999999999999999999"sv,
  " IS NULL"sv,
  "\0"sv,
  "\xfe\xff\xff\xff\xff\xff\xff\xff\xff"sv,
  "\n"sv,
  "\t"sv};

constexpr auto merged_statements = std::array{
  "SELECT user_id, COUNT(*) n, AVG(id) / 2 FROM orders GROUP BY 1 HAVING n > 1 ORDER BY n LIMIT 1, 2"sv,
  "SELECT DISTINCT id % 3, MAX(id) - MIN(id), ROUND(SUM(id), 1) FROM orders GROUP BY id % 3"sv,
  "SELECT COUNT(DISTINCT id), IF(SUM(id) > 1, 1, 0), COALESCE(BIT_OR(id), 2) FROM orders"sv,
  "SELECT SQL_CALC_FOUND_ROWS o.* FROM orders o ORDER BY id DESC, 1 LIMIT 5"sv,
  "SET @a = FOUND_ROWS(), SESSION sql_mode = 'ANSI'; SELECT CONNECTION_ID(), ROW_COUNT()"sv};

/// Has a column for each item of the query, and numbers in it.
query_result rows_for(std::string_view query, random_source& random) {
  constexpr auto types = std::array<std::uint8_t, 8>{8, 8, 8, 246, 5, 7, 16, 253};
  auto count = std::size_t{1};
  auto depth = 0;
  auto words = lexer{query, {}};
  for (auto x = words.next(); x.what != lexeme::kind::end && (depth > 0 || !x.is("from"));
       x = words.next()) {
    depth += x.is("(") ? 1 : x.is(")") ? -1 : 0;
    count += depth == 0 && x.is(",") ? 1U : 0U;
  }
  const auto asks_for_types = query.starts_with("SELECT operands.*") && count > 1;
  auto result = query_result{};
  while (result.columns.size() < (asks_for_types ? 2 * count - 3 : count))
    result.columns.push_back({.name = "a", .type = types.at(random.below(types.size()))});
  for (auto i = asks_for_types ? 1 : 3; i > 0; --i)
    result.rows.emplace_back(result.columns.size(), std::to_string(random.below(3)));
  return result;
}

void fuzz_statement(random_source& random) {
  const auto sample = any_of(merged_statements, random);
  const auto text = damaged(std::string{sample}, sql_bits, random);
  auto context = shop_context("");
  context.syntax.has_ansi_quotes = random.chance(0.2);
  context.syntax.is_mysql = random.chance(0.5);
  static_cast<void>(read_sql_statement(text, context.syntax));
  static_cast<void>(rewrite_sql(text, context.syntax, {}));
  const auto merge = plan_sql(text, context).merge;
  if (!merge)
    return;
  while (const auto round = merge->next())
    for (auto i = round->at == sql::merge_round::where::slots ? 2 : 1; i > 0; --i) {
      auto same = random; // All slots have the same types.
      if (merge->take(rows_for(round->text.in("s"), same)))
        return;
    }
  static_cast<void>(merge->answer());
}

void fuzz_login(random_source& random) {
  const auto text = damaged(
    "\x0d\xa2\x3a\0\0\0\0\1\x2d"s + std::string(23, '\0')
      + "ann\0\4saltshop\0mysql_native_password\0\4\1k\1v"s,
    sql_bits, random);
  static_cast<void>(wants_sql_tls(text));
  static_cast<void>(read_sql_greeting("\x0a" + text));
  if (const auto x = read_sql_login(text)) {
    static_cast<void>(login_payload(*x));
    static_cast<void>(read_sql_change_of_user(text.substr(31), *x));
  }
}

void fuzz_parameters(random_source& random) {
  const auto text = damaged(
    "\1\0\0\0\0\1\0\0\0\0\1\3\0\xfd\0\x0c\0\7\0\0\0\2xy\7\xe8\7\1\2\3\4\5"s, sql_bits,
    random);
  auto state = parameter_state{3};
  static_cast<void>(with_parameters("SELECT ?, ?, ?", {}, "\x17" + text, state, 65'536));
}

void fuzz_binlog(random_source& random) {
  const auto query = "\2"s + std::string(8, '\0') + "\4\0\0\0\0shop\0"s;
  // Each with its type in front.
  const auto events = std::array{
    query + "BEGIN",
    query + "SAVEPOINT `a`",
    query + "XA START X'61',X'',1",
    "\x13\1\0\0\0\0\0\0\0\4shop\0"s,
    "\x17\1\0\0\0\0\0\1\0\1\1row"s,
    "\x10\1\0\0\0\0\0\0\0"s};
  auto filter = binlog_replayer{"shop", {1, 100}, false};
  for (auto i = 0; i < 6; ++i) {
    const auto& sample = events.at(random.below(events.size()));
    const auto x = damaged(sample, sql_bits, random) + ' ';
    auto event = "\1\0\0\0"s + x[0] + "\1\0\0\0"s;
    append_little_endian(event, 18 + x.size(), 4);
    if (filter.take(event + std::string(6, '\0') + x.substr(1), 1))
      break;
  }
  static_cast<void>(filter.take_statements());
}

void fuzz_query_log(random_source& random) {
  constexpr auto logs = std::array{
    "260101 10:00:00\t     7 Connect\tann@h on shop using TCP/IP\n\t\t     7 Query\tSELECT\n1\n"sv,
    "# Time: 260101 10:00:00\n# User@Host: a[a] @ h []\n# Thread_id: 7  Schema: shop\n"
    "# Query_time: 1\nSET timestamp=1;\nSELECT 1;\n"sv,
    "USE shop;\nDELIMITER //\nSELECT ';' /* ; */ //\n"sv};
  const auto sample = any_of(logs, random);
  auto reader = log_reader{[](const log_entry&) {}};
  if (!reader.read(damaged(std::string{sample}, sql_bits, random)))
    static_cast<void>(reader.finish());
}

} // namespace

int main(int count, char** arguments) {
  const auto all = std::array{fuzz_statement,  fuzz_statement, fuzz_login,
                              fuzz_parameters, fuzz_binlog,    fuzz_query_log};
  return run_fuzzer(count, arguments, [&](random_source& random) {
    all.at(random.below(all.size()))(random);
  });
}
