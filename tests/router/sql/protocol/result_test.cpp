#include "router/sql/protocol/result.hpp"

#include <optional>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::string_literals;

TEST_CASE("sql result: a definition of a column is read and written") {
  const auto names = "\3def\4shop\1o\6orders\1n\2id"s;
  const auto fixed = "\x0c\x3f\0\x0b\0\0\0\3\x20\1\2\0\0"s;
  auto column = column_definition{"shop", "o", "orders", "n",   "id", std::nullopt,
                                  63,     11,  3,        0x120, 2};
  CHECK(read_column(names + fixed) == column);
  CHECK(column_payload(column) == names + fixed);
  for (const auto& extended : {""s, "\1\4json"s}) {
    column.extended = extended;
    auto payload = names;
    put_text(payload, extended);
    payload += fixed;
    CHECK(read_column(payload) == column);
    CHECK(column_payload(column) == payload);
  }
  CHECK(!read_column(names));
}

TEST_CASE("sql result: rows are read as they were written, and only as a whole") {
  const auto rows = query_result{
    .columns = {{.name = "a"}, {.name = "b"}},
    .rows = {{"", std::nullopt}, {"\xfe", "\xff"}},
    .status = status_autocommit,
    .warnings = 3};
  const auto bytes = print_result(rows);
  const auto read = read_sql_result(bytes);
  REQUIRE(read);
  CHECK(read->columns == rows.columns);
  CHECK(read->rows == rows.rows);
  CHECK(read->status == status_autocommit);
  CHECK(read->warnings == 3);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK(!read_sql_result(bytes.substr(0, size)));

  const auto why = sql_error{1317, "70100", "interrupted"};
  const auto cut = bytes.substr(0, bytes.size() - eof_packet(0, 0).size());
  CHECK(read_sql_result(cut + error_packet(7, why))->failure == why);
  CHECK(print_result({.failure = why}) == error_packet(1, why));
}

TEST_CASE("sql result: a row may need several packets") {
  const auto rows = query_result{
    .columns = {{.name = "a"}}, .rows = {{std::string(sql_payload_max + 1, 'x')}}};
  const auto bytes = print_result(rows);
  CHECK(bytes.ends_with(eof_packet(6, 0)));
  const auto is_same = read_sql_result(bytes)->rows == rows.rows;
  CHECK(is_same);
}

TEST_CASE("sql result: an OK") {
  const auto bytes = sql_packet(1, "\0\xfc\x2c\1\7\2\0\1\0\2hi"s);
  const auto read = read_sql_result(bytes);
  REQUIRE(read);
  CHECK(read->affected == 300);
  CHECK(read->insert_id == 7);
  CHECK(read->warnings == 1);
  CHECK(read->info == "hi");
  CHECK(print_result(*read) == bytes);
}

} // namespace
TEST_CASE("sql result: a report of progress is no error") {
  const auto progress = sql_packet(1, "\xff\xff\xff\x01\x01\x02");
  const auto read = read_sql_result(progress + progress + print_result({.affected = 3}));
  REQUIRE(read);
  CHECK(!read->failure);
  CHECK(read->affected == 3);
}

} // namespace troupe::router
