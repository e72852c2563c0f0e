#include "router/sql/protocol/process_list.hpp"

#include "router/sql/protocol/lexer.hpp"

#include <algorithm>
#include <bit>
#include <bitset>
#include <string_view>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

/// A server refuses a literal that is not UTF-8, and a statement may have any bytes. The
/// list has no characters of four bytes.
std::string listed(std::string_view text) {
  auto result = std::string{};
  while (!text.empty()) {
    const auto first = static_cast<unsigned char>(text.front());
    const auto size = static_cast<std::size_t>(std::max(1, std::countl_one(first)));
    const auto follows = [](char x) { return (static_cast<unsigned char>(x) >> 6) == 2; };
    const auto is_valid
      = first < 0x80
        || (first >= 0xc2 && size <= 3 && size <= text.size() && std::ranges::all_of(text.substr(1, size - 1), follows) && (first != 0xe0 || static_cast<unsigned char>(text[1]) >= 0xa0));
    result += is_valid ? text.substr(0, size) : "?";
    text.remove_prefix(is_valid ? size : 1);
  }
  return utf8_literal(result);
}

std::string listed_or_null(std::string_view text) {
  return text.empty() ? "NULL" : listed(text);
}

std::string client_values(const process_list& x, std::string_view before_row = {}) {
  auto result = std::string{};
  for (const auto& each : x.clients)
    if (!x.only_of || each.user == *x.only_of)
      result += fmt::format(
        ",{}({},{},{},{},{},{},{},{},{})", before_row, each.number, listed(each.user),
        listed(each.host), listed_or_null(each.database),
        each.is_executing ? "'Query'" : "'Sleep'", each.milliseconds,
        listed_or_null(each.statement), each.thread,
        each.slave.empty() ? "NULL" : listed("Reading at " + each.slave));
  return result;
}

// Each reading of the table gives a warning. LIMIT makes the server read it once.
std::string mysql_process_table(const process_list& x) {
  return fmt::format(
    "WITH own AS (SELECT * FROM information_schema.processlist LIMIT 100000000) "
    "SELECT ID, USER, HOST, DB, COMMAND, TIME, STATE, INFO FROM own "
    "WHERE ID NOT IN (CONNECTION_ID(){}{}) UNION ALL SELECT CAST(c.n AS UNSIGNED), c.u, c.h, "
    "c.d, CONVERT(c.c USING utf8mb4), c.t DIV 1000, COALESCE(c.s, p.STATE, _utf8mb4''), c.i "
    "FROM (VALUES ROW(0,_utf8mb4'',_utf8mb4'',_utf8mb4'','',0,_utf8mb4'',0,_utf8mb4''){}) "
    "c (n,u,h,d,c,t,i,p,s) LEFT JOIN own p ON p.ID = c.p "
    "WHERE c.n > 0",
    x.threads.empty() ? "" : ",", fmt::join(x.threads, ","), client_values(x, "ROW"));
}

} // namespace

std::uint32_t range_of(std::uint64_t own, std::vector<std::uint64_t> nodes) {
  std::ranges::sort(nodes);
  auto taken = std::bitset<range_count>{};
  for (const auto x : nodes) {
    auto range = x % range_count;
    while (taken[range] && !taken.all())
      range = (range + 1) % range_count;
    if (x == own)
      return static_cast<std::uint32_t>(range);
    taken.set(range);
  }
  return static_cast<std::uint32_t>(own % range_count);
}

rights read_rights(const std::vector<sql_row>& rows) {
  auto result = rights{};
  for (const auto& row : rows)
    for (const auto& column : row) {
      auto words = lexer{column.second, {}};
      auto found = rights{};
      auto x = words.next();
      for (; (x.what == lexeme::kind::name && !x.is("on")) || x.is(",");
           x = words.next()) {
        found.sees_all = found.sees_all || x.is("all") || x.is("process");
        found.kills_all = found.kills_all || x.is("all") || x.is("super")
                          || x.is("connection") || x.is("connection_admin");
      }
      if (!x.is("on") || !words.next().is("*"))
        continue;
      result.sees_all = result.sees_all || found.sees_all;
      result.kills_all = result.kills_all || found.kills_all;
    }
  return result;
}

std::string process_table(const process_list& x, bool is_mysql) {
  if (is_mysql)
    return mysql_process_table(x);
  // The caller's connection may be newer than the list.
  return fmt::format(
    "SELECT ID, USER, HOST, DB, COMMAND, TIME, STATE, INFO, TIME_MS, STAGE, MAX_STAGE, "
    "PROGRESS, MEMORY_USED, MAX_MEMORY_USED, EXAMINED_ROWS, QUERY_ID, INFO_BINARY, TID "
    "FROM information_schema.processlist WHERE ID NOT IN (CONNECTION_ID(){}{}) UNION ALL "
    "SELECT c.n, CONVERT(c.u USING utf8mb3), CONVERT(c.h USING utf8mb3), "
    "CONVERT(c.d USING utf8mb3), CONVERT(c.c USING utf8mb3), c.t DIV 1000, "
    "COALESCE(CONVERT(c.s USING utf8mb3), p.STATE, SPACE(0)), CONVERT(c.i USING utf8mb3), "
    "c.t, IFNULL(p.STAGE, 0), IFNULL(p.MAX_STAGE, 0), IFNULL(p.PROGRESS, 0), "
    "IFNULL(p.MEMORY_USED, 0), IFNULL(p.MAX_MEMORY_USED, 0), IFNULL(p.EXAMINED_ROWS, 0), "
    "IFNULL(p.QUERY_ID, 0), CAST(c.i AS BINARY), IFNULL(p.TID, 0) FROM (SELECT 0 n, NULL u, "
    "NULL h, NULL d, NULL c, 0 t, NULL i, 0 p, NULL s UNION ALL VALUES "
    "(0,NULL,NULL,NULL,NULL,0,NULL,0,NULL){}) c "
    "LEFT JOIN information_schema.processlist p ON p.ID = c.p WHERE c.n > 0",
    x.threads.empty() ? "" : ",", fmt::join(x.threads, ","), client_values(x));
}

std::string show_process_list(const process_list& x, bool is_full, bool is_mysql) {
  return fmt::format(
    "SELECT ID AS Id, USER AS User, HOST AS Host, DB AS db, COMMAND AS Command, TIME AS Time, "
    "STATE AS State, {} AS Info{} FROM ({}) l ORDER BY ID "
    "LIMIT 100000000",
    is_full ? "INFO" : "LEFT(INFO, 100)", is_mysql ? "" : ", PROGRESS + 0e0 AS Progress",
    process_table(x, is_mysql));
}

// The pattern finds the number itself, or what stands after it in the list.
std::pair<std::string, std::string>
owner_expression(const process_list& x, bool is_mysql) {
  auto owners = std::string{};
  for (const auto& each : x.clients)
    if (each.thread != 0)
      owners += fmt::format(";{}={}", each.thread, each.number);
  if (is_mysql) // Its patterns lack `\K`.
    return {
      "CAST(SUBSTRING_INDEX(REGEXP_SUBSTR(CONVERT(CONCAT(",
      fmt::format(
        ",';{}') USING utf8mb4),{}),'=',-1) AS UNSIGNED)", owners,
        utf8_literal(R"(^([0-9]+)(.*;\1=[0-9]+)?)"))};
  return {
    "CAST(REGEXP_SUBSTR(CONCAT(",
    fmt::format(
      ",';{}'),{}) AS UNSIGNED)", owners, utf8_literal(R"(^([0-9]+)(.*;\1=\K[0-9]+)?)"))};
}

} // namespace troupe::sql
