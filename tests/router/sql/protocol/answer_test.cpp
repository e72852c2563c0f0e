#include "router/sql/protocol/answer.hpp"
#include "router/sql/protocol/gtid.hpp"
#include "router/sql/protocol/result.hpp"

#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::string_literals;

// An OK of a server that reports a GTID: 1 changed row, id 7, and a text about it.
const auto ok_with_gtid
  = sql_packet(1, "\0\1\7\2\x40\0\0\2hi\x13\0\x11\x09last_gtid\x06"s + "0-1-11");

// The same for clients.
const auto plain_ok = sql_packet(1, "\0\1\7\2\0\0\0\2hi"s);

std::string text_column(std::string_view name) {
  auto result = "\3def\0\0\0"s;
  put_text(result, name);
  return result + "\0\x0c"s + std::string(12, '\1');
}

std::string
one_value(std::string_view name, std::string_view value, std::uint16_t status) {
  auto row = std::string{};
  put_text(row, value);
  return sql_packet(1, "\1") + sql_packet(2, text_column(name)) + eof_packet(3, 2)
         + sql_packet(4, row) + eof_packet(5, status);
}

/// Reads the answer in pieces of `step` bytes.
std::string read_in_steps(sql_answer& x, std::string_view bytes, std::size_t step) {
  auto result = std::string{};
  for (; !bytes.empty(); bytes.remove_prefix(std::min(step, bytes.size())))
    x.read(bytes.substr(0, step), result);
  return result;
}

TEST_CASE("sql answer: reports of the server do not reach the client") {
  for (const auto step : {1, 3, 1'000}) {
    auto answer = sql_answer{};
    const auto nothing = sql::tracking{};
    answer.begin(answer_kind::result, 0, 0, {&nothing, true});
    CHECK(
      read_in_steps(answer, ok_with_gtid, static_cast<std::size_t>(step)) == plain_ok);
    CHECK(answer.ended());
    CHECK(answer.outcome().position == "0-1-11");
    CHECK(answer.outcome().insert_id == 7);
    CHECK(answer.outcome().status == (status_autocommit | status_session_changed));
  }
}

TEST_CASE("sql answer: a client gets the reports that it has asked for") {
  const auto asked = sql::tracking{.variables = "time_zone,last_gtid"};
  auto answer = sql_answer{};
  answer.begin(answer_kind::result, 0, 0, {&asked, true});
  CHECK(read_in_steps(answer, ok_with_gtid, 5) == ok_with_gtid);
  answer.begin(answer_kind::result, 0, 0, {&asked, false});
  CHECK(read_in_steps(answer, ok_with_gtid, 5) == plain_ok);
}

TEST_CASE("sql answer: a report of progress does not end it") {
  auto answer = sql_answer{};
  answer.begin(answer_kind::result);
  read_in_steps(answer, sql_packet(1, "\xff\xff\xff\1\1\2\0\0\0\0"s), 100);
  CHECK_FALSE(answer.ended());
  read_in_steps(answer, plain_ok, 100);
  CHECK(answer.ended());
  CHECK_FALSE(answer.outcome().failure);
}

TEST_CASE("sql answer: the rows pass unchanged, up to the last result") {
  const auto bytes
    = one_value("a", "\xfe", status_more_results) + one_value("b", "", 3) + std::string{};
  for (const auto step : {1, 7, 1'000}) {
    auto answer = sql_answer{};
    answer.begin(answer_kind::result);
    CHECK(read_in_steps(answer, bytes, static_cast<std::size_t>(step)) == bytes);
    CHECK(answer.ended());
    CHECK_FALSE(answer.is_malformed());
    CHECK(answer.outcome().status == 3);
    CHECK(answer.last_number() == 5);
    CHECK(answer.outcome().rows == 1);
  }
}

TEST_CASE("sql answer: a row of 16 MB is not taken for its end") {
  // The second packet of the row looks like an EOF.
  const auto row = std::string(sql_payload_max, 'a') + "\xfe\0\0\2\0"s;
  const auto bytes = sql_packet(1, "\1") + sql_packet(2, text_column("a"))
                     + eof_packet(3, 2) + sql_packet(4, row);
  auto answer = sql_answer{};
  answer.begin(answer_kind::result);
  CHECK(read_in_steps(answer, bytes, 65'536).size() == bytes.size());
  CHECK_FALSE(answer.ended());
  CHECK(read_in_steps(answer, eof_packet(6, 2), 65'536).size() == 9);
  CHECK(answer.ended());
}

TEST_CASE("sql answer: an error ends it, also after rows") {
  auto answer = sql_answer{};
  answer.begin(answer_kind::result);
  const auto failure = sql_error{1290, "HY000", "read-only"};
  auto bytes = one_value("a", "1", 2);
  bytes.resize(bytes.size() - 9); // The last EOF.
  read_in_steps(answer, bytes + error_packet(5, failure), 10);
  CHECK(answer.ended());
  CHECK(answer.outcome().failure == failure);
}

TEST_CASE("sql answer: a prepared statement gets the client's number") {
  const auto ok
    = [](char number) { return sql_packet(1, "\0"s + number + "\0\0\0\1\0\2\0\0\0\0"s); };
  const auto definitions = sql_packet(2, text_column("?"))
                           + sql_packet(3, text_column("?")) + eof_packet(4, 2)
                           + sql_packet(5, text_column("a")) + eof_packet(6, 2);
  auto answer = sql_answer{};
  answer.begin(answer_kind::prepared, 0, 9);
  CHECK(read_in_steps(answer, ok(3) + definitions, 5) == ok(9) + definitions);
  CHECK(answer.ended());
  CHECK(answer.statement() == 3);
  CHECK(answer.parameter_count() == 2);
}

TEST_CASE("sql answer: a server may ask for a file") {
  auto answer = sql_answer{};
  auto out = std::string{};
  answer.begin(answer_kind::result);
  answer.read(sql_packet(1, "\xfb/tmp/a"), out);
  CHECK(answer.wants_file());
  CHECK_FALSE(answer.ended());
  answer.file_sent();
  answer.read(ok_with_gtid, out);
  CHECK(answer.ended());
}

TEST_CASE("sql answer: what nobody has asked for is malformed") {
  auto answer = sql_answer{};
  auto out = std::string{};
  answer.begin(answer_kind::result);
  answer.read(plain_ok + plain_ok, out);
  CHECK(answer.is_malformed());
}

TEST_CASE("sql table: rows are read by the names of their columns") {
  const auto rows = read_sql_rows(one_value("Lag", "12", 2));
  REQUIRE(rows);
  REQUIRE(rows->size() == 1);
  CHECK(value_of(rows->front(), "Lag") == "12");
  CHECK(value_of(rows->front(), "Other").empty());
  CHECK_FALSE(read_sql_rows(error_packet(1, {1, "HY000", "no"})));
  CHECK_FALSE(read_sql_rows(one_value("a", "b", 2).substr(0, 40)));
}

TEST_CASE("sql answer: the GTIDs of MySQL add up over the statements of a text") {
  const auto server = "3e11fa47-71ca-11e1-9e33-c80aa9429562:"s;
  const auto ok = [](std::uint8_t number, char status, const std::string& gtid) {
    auto content = "\0"s;
    put_text(content, gtid);
    auto change = "\3"s;
    put_text(change, content);
    auto payload = "\0\1\0"s + status + "\x40\0\0\0"s;
    put_text(payload, change);
    return sql_packet(number, payload);
  };
  auto x = sql_answer{};
  x.begin(answer_kind::result);
  read_in_steps(x, ok(1, '\x0a', server + "5") + ok(2, '\2', server + "6"), 1000);
  CHECK(sql::position{x.outcome().position}.covers(sql::position{server + "5-6"}));
}

} // namespace
} // namespace troupe::router
