#include "router/sql/protocol/rewrite.hpp"

#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

std::string with_values(std::string_view text) {
  return rewrite_sql(text, {}, {.own_number = 7, .found_rows = 3});
}

TEST_CASE("sql rewrite: a column keeps its name") {
  CHECK(
    with_values("select Connection_Id( ) + 1, 2, found_rows() n")
    == "select CAST(7 AS UNSIGNED) + 1 AS `Connection_Id( ) + 1`, 2, IF(1,3,found_rows()) n");
}

TEST_CASE("sql rewrite: texts, stored programs and later statements stay as they are") {
  for (const auto* text :
       {"select 'connection_id()', db.connection_id(), row_count()",
        "create view v as select connection_id()", "select 1; select found_rows()",
        "create procedure p() begin do 1; do connection_id(); end"})
    CHECK(with_values(text) == text);
}

std::string times(std::size_t count, std::string_view text) {
  auto result = std::string{};
  for (; count > 0; --count)
    result += text;
  return result;
}

TEST_CASE("sql rewrite: beyond its budget, the text becomes an error") {
  const auto list = process_list{.clients = {{.number = 71, .user = "a"}}};
  const auto is_refused = [&list](const std::string& text) {
    return rewrite_sql(text, {}, {.own_number = 7, .clients = &list})
      .starts_with("SIGNAL");
  };
  CHECK(is_refused(times(61'000, "SHOW PROCESSLIST;")));
  CHECK(is_refused("SELECT CONNECTION_ID()" + times(5'000, " select")));
  CHECK_FALSE(is_refused(times(100, "SHOW PROCESSLIST;")));
  CHECK_FALSE(is_refused("SELECT CONNECTION_ID()" + times(100'000, ",1")));
  CHECK_FALSE(is_refused("DO " + times(20'000, "is_used_lock(") + times(20'000, ")")));
}

TEST_CASE("sql rewrite: the second byte of a character does not end a text or an alias") {
  using enum sql::syntax::pairs;
  for (const auto charset : {big5, gbk, sjis})
    CHECK(
      rewrite_sql(
        "select f(connection_id(),'\xe0`\xe0\\\\n')", {.charset = charset},
        {.own_number = 7})
      == "select f(CAST(7 AS UNSIGNED),'\xe0`\xe0\\\\n') AS 'f(connection_id(),''\xe0`\xe0\\\\\\n'')'");
  // These bytes begin no character, so the backslash escapes the apostrophe.
  for (const auto& [charset, byte] :
       {std::pair{big5, '\x81'}, {gbk, '\xff'}, {sjis, '\xfd'}}) {
    const auto text = std::string{"do '"} + byte + "\\', connection_id() -- '";
    CHECK(rewrite_sql(text, {.charset = charset}, {.own_number = 7}) == text);
  }
}

TEST_CASE("sql rewrite: a long alias ends with a whole character") {
  const auto start = "f(connection_id(),'" + std::string(235, 'x'); // 254 bytes
  CHECK(with_values("select " + start + "\xc3\xa4')").ends_with("xx`"));
  CHECK(rewrite_sql(
          "select " + start + "\xe0`')", {.charset = sql::syntax::pairs::gbk},
          {.own_number = 7})
          .ends_with("xx'"));
}

TEST_CASE("sql process list: a client sees others only with the right") {
  auto list
    = process_list{.clients = {{.number = 71, .user = "a"}, {.number = 72, .user = "b"}}};
  CHECK(process_table(list).find("(72,") != std::string::npos);
  list.only_of = "a";
  CHECK(process_table(list).find("(71,") != std::string::npos);
  CHECK(process_table(list).find("(72,") == std::string::npos);
}

TEST_CASE("sql process list: only global rights count") {
  const auto rights = [](const char* grant) {
    return read_rights({sql_row{{"g", grant}}});
  };
  CHECK(rights("GRANT ALL PRIVILEGES ON *.* TO `a`@`%`").kills_all);
  CHECK(rights("GRANT SELECT, CONNECTION ADMIN ON *.* TO `a`@`%`").kills_all);
  CHECK(rights("GRANT PROCESS ON *.* TO `a`@`%`").sees_all);
  CHECK_FALSE(rights("GRANT PROCESS ON *.* TO `super`@`%`").kills_all);
  CHECK_FALSE(rights("GRANT ALL PRIVILEGES ON `*`.* TO `a`@`%`").sees_all);
  CHECK_FALSE(rights("GRANT `ALL ON *.*` TO `a`@`%`").sees_all);
}

TEST_CASE("sql process list: nodes whose hashes collide get different ranges") {
  const auto nodes = std::vector<std::uint64_t>{5 + range_count, 9, 5};
  CHECK(range_of(5, nodes) == 5);
  CHECK(range_of(5 + range_count, nodes) == 6);
  CHECK(range_of(9, nodes) == 9);
}

} // namespace
} // namespace troupe::router
