#include "actors/base/bytes.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/relay/binary_row.hpp"
#include "router/sql/relay/relay.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::string_literals;
using namespace std::string_view_literals;
using payloads = std::vector<std::string>;
using enum wire_type;

std::string packets(const payloads& all, std::size_t number = 1) {
  auto result = std::string{};
  for (const auto& x : all) {
    result += sql_packet(static_cast<std::uint8_t>(number), x);
    number += 1 + x.size() / sql_payload_max;
  }
  return result;
}

std::string
column(std::string schema = "shop", wire_type type = var_string, std::string name = "a") {
  return column_payload(
    {.schema = std::move(schema),
     .table = "o",
     .own_table = "orders",
     .name = std::move(name),
     .own_name = "own",
     .type = static_cast<std::uint8_t>(type)});
}

std::string eof(std::uint16_t warnings = 0, std::uint16_t status = status_autocommit) {
  auto result = "\xfe"s;
  append_little_endian(result, warnings, 2);
  append_little_endian(result, status, 2);
  return result;
}

std::string ok(
  std::uint64_t affected, std::uint64_t id, std::uint16_t warnings = 0,
  std::uint16_t status = status_autocommit) {
  auto result = "\0"s;
  put_length(result, affected);
  put_length(result, id);
  append_little_endian(result, status, 2);
  append_little_endian(result, warnings, 2);
  return result;
}

std::string failed(std::string text) {
  return error_packet(0, {1452, "23000", std::move(text)}).substr(sql_header_bytes);
}

std::string row(std::string_view value) {
  auto result = std::string{};
  put_text(result, value);
  return result;
}

struct part {
  relay_options how;
  payloads answer;
};

/// What the client gets if each answer arrives in pieces: `first` bytes, then `step` each.
std::string
in_pieces(const std::vector<part>& parts, std::size_t first, std::size_t step) {
  auto relay = sql::relay{};
  auto result = std::string{};
  relay.begin_command();
  for (const auto& x : parts) {
    relay.begin_part(x.how);
    const auto bytes = packets(x.answer);
    relay.read(std::string_view{bytes}.substr(0, first), result);
    for (auto at = first; at < bytes.size(); at += step)
      relay.read(std::string_view{bytes}.substr(at, step), result);
  }
  return result;
}

/// Also checks that it does not matter how the input is divided.
std::string relayed(const std::vector<part>& parts) {
  constexpr auto all = std::size_t{1} << 30;
  auto result = in_pieces(parts, 0, all);
  auto differing = 0;
  for (std::size_t i = 1; i < 200; ++i)
    differing += in_pieces(parts, i, all) != result || in_pieces(parts, 0, i) != result;
  CHECK(differing == 0);
  return result;
}

constexpr auto only = relay_options{.database = "shop"};
constexpr auto opening = relay_options{.database = "shop", .is_last = false};
constexpr auto middle
  = relay_options{.database = "shop", .continues = true, .is_last = false};
constexpr auto closing = relay_options{.database = "shop", .continues = true};
constexpr auto converting = relay_options{.database = "shop", .to_binary = true};
constexpr auto more = std::uint16_t{status_autocommit | status_more_results};

TEST_CASE("sql relay: the rows of several slots become one result") {
  CHECK(
    relayed(
      {{opening, {"\1", column("shop__00"), eof(), row("a"), "\xfb", eof(1)}},
       {middle, {"\1", column("shop__01"), eof(), eof(2)}},
       {middle, {ok(0, 0, 4)}},
       {closing, {"\1", column("shop__02"), eof(), row(""), eof(8)}}})
    == packets({"\1", column(), eof(), row("a"), "\xfb", row(""), eof(15)}));
  CHECK(
    relayed({{opening, {"\1", column(), eof(), eof(0xfff0)}}, {closing, {ok(0, 0, 99)}}})
    == packets({"\1", column(), eof(), eof(0xffff)}));
  CHECK(
    relayed({{opening, {ok(1, 0, 1)}}, {closing, {ok(2, 0, 1)}}})
    == packets({ok(2, 0, 2)}));
}

TEST_CASE("sql relay: it counts rows and warnings, and knows what the client has got") {
  auto relay = sql::relay{};
  auto out = std::string{};
  relay.begin_command();
  relay.begin_part(opening);
  CHECK(!relay.has_sent());
  relay.read(packets({"\1", column(), eof(), row("a"), row("b"), eof(3)}), out);
  CHECK(relay.has_sent());
  relay.begin_part(middle);
  relay.read(packets({"\1", column(), eof(), eof(1)}), out);
  CHECK(!relay.has_sent());
  CHECK(relay.rows() == 2);
  CHECK(relay.warnings() == 1);
  CHECK(!relay.failure());

  out.clear();
  const auto why = sql_error{1235, "42000", "no"};
  relay.fail(why, out);
  CHECK(out == error_packet(6, why));
  CHECK(relay.failure() == why);

  out.clear();
  relay.begin_command(2);
  relay.begin_part(only);
  relay.read(packets({ok(0, 0)}), out);
  CHECK(out == packets({ok(0, 0)}, 3));
  CHECK(relay.rows() == 0);
  CHECK(!relay.failure());
}

TEST_CASE("sql relay: numbers of packets wrap") {
  auto answer = payloads{"\1", column(), eof()};
  auto whole = answer;
  answer.insert(answer.end(), 300, row("x"));
  whole.insert(whole.end(), 600, row("x"));
  answer.push_back(eof());
  whole.push_back(eof());
  CHECK(in_pieces({{opening, answer}, {closing, answer}}, 0, 7) == packets(whole));
}

TEST_CASE("sql relay: rows of 16 MiB and more") {
  const auto lead_in = part{opening, {"\1", column(), eof(), row("x"), eof()}};
  // The first fills a packet exactly, the second only when it is converted.
  for (const auto size :
       {sql_payload_max - 4, sql_payload_max - 6, sql_payload_max + 9}) {
    const auto value = row(std::string(size, '\xff'));
    const auto answer = payloads{"\1", column(), eof(), value, row("y"), eof()};
    const auto passed
      = in_pieces({lead_in, {closing, answer}}, 0, 65'537)
        == packets({"\1", column(), eof(), row("x"), value, row("y"), eof()});
    CHECK(passed);
    const auto converted
      = in_pieces({{converting, answer}}, 0, 1 << 30)
        == packets({"\1", column(), eof(), "\0\0"s + value, "\0\0\1y"s, eof()});
    CHECK(converted);
  }
}

TEST_CASE("sql relay: a long row passes before it is complete") {
  auto relay = sql::relay{};
  auto out = std::string{};
  const auto bytes = packets({"\1", column(), eof(), row(std::string(9'000, 'x'))});
  relay.begin_command();
  relay.read(bytes.substr(0, 5'000), out);
  CHECK(out == bytes.substr(0, 5'000));
}

TEST_CASE("sql relay: an error ends the rows, and names no slot") {
  const auto progress = "\xff\xff\xff\1\1\2\0\0\0\0"s;
  CHECK(
    relayed(
      {{opening, {"\1", column(), eof(), row("a"), eof()}},
       {middle, {progress, "\1", column(), eof(), row("b"), failed("`shop__07`.`t`")}}})
    == packets(
      {"\1", column(), eof(), row("a"), progress, row("b"), failed("`shop`.`t`")}));
}

TEST_CASE("sql relay: slots with different columns give an error") {
  CHECK(relayed({{opening, {"\1", column(), eof(), eof()}},
                 {closing, {"\2", column(), column(), eof(), "\1a\1b", eof()}}})
          .ends_with("when the change of the table has ended"));
}

TEST_CASE("sql relay: texts lose the names of slots, and nothing else") {
  const auto without = [](std::string_view x) { return without_slots(x, "shop"); };
  CHECK(
    without("a foreign key constraint fails (`shop__07`.`orders`, REFERENCES `shop__107`")
    == "a foreign key constraint fails (`shop`.`orders`, REFERENCES `shop`");
  CHECK(without("Table 'shop__try.t' doesn't exist") == "Table 'shop.t' doesn't exist");
  CHECK(without("shop__t1 shop__00") == "shop shop");
  CHECK(
    without("Incorrect integer value: 'shop__07' for column `shop__07`.`t`.`a`")
    == "Incorrect integer value: 'shop__07' for column `shop`.`t`.`a`");
  for (const auto* same :
       {"myshop__07.t", "shop__07x", "shop__7", "shop__2024", "shop__trying", "shop__t",
        "shop__", "shop", "", "Duplicate entry 'shop__07' for key 'name'"})
    CHECK(without(same) == same);
  CHECK(without_slots("a __07", "") == "a __07");
}

TEST_CASE("sql relay: the packets of a client's file count") {
  auto relay = sql::relay{};
  auto out = std::string{};
  relay.begin_command();
  relay.begin_part({.has_more = true});
  relay.read(packets({ok(0, 0)}), out);
  relay.begin_part(only);
  relay.read(packets({"\xfb/tmp/rows"}), out);
  relay.read(packets({ok(5, 0)}, 5), out); // The client has sent three.
  CHECK(out == packets({ok(0, 0, 0, more), "\xfb/tmp/rows"}) + packets({ok(5, 0)}, 6));
}

TEST_CASE("sql relay: an OK gets the id and the status, and keeps its reports") {
  const auto reports = "\2hi\7\1\5\4shop"s;
  const auto how = relay_options{
    .insert_id = 70'000,
    .status = status_in_transaction | status_no_escapes,
    .status_mask = status_in_transaction | status_autocommit};
  CHECK(
    relayed(
      {{how, {ok(300, 1, 2, status_autocommit | status_session_changed) + reports}}})
    == packets(
      {ok(300, 70'000, 2, status_in_transaction | status_session_changed) + reports}));
  CHECK(relayed({{how, {ok(0, 4)}}}) == packets({ok(0, 4, 0, status_in_transaction)}));
}

TEST_CASE("sql relay: several results follow each other") {
  const auto call
    = payloads{"\1", column(), eof(0, more), row("a"), eof(1, more), ok(1, 0)};
  CHECK(relayed({{only, call}}) == packets(call));
  CHECK(
    relayed({{{.has_more = true}, call}, {only, {ok(2, 0)}}})
    == packets(
      {"\1", column(), eof(0, more), row("a"), eof(1, more), ok(1, 0, 0, more),
       ok(2, 0)}));
}

TEST_CASE("sql relay: binary rows and the opening of a cursor pass unchanged") {
  const auto rows
    = payloads{"\1", column("shop", int32), eof(), "\0\0\xfe\xff\0\0"s, eof()};
  CHECK(relayed({{only, rows}}) == packets(rows));
  const auto cursor = payloads{"\1", column(), eof(0, status_has_cursor)};
  CHECK(relayed({{only, cursor}}) == packets(cursor));
}

TEST_CASE("sql relay: definitions get their names, and keep extended types") {
  auto json = *read_column(column("shop__try"));
  json.extended = "\1\4json";
  const auto answer
    = payloads{"\2", column_payload(json), column("shop__x"), eof(), eof()};
  const auto names = std::vector<std::string>{std::string(300, 'n'), "?"};
  json.schema = "shop";
  json.name = names[0];
  CHECK(
    relayed({{{.database = "shop", .names = &names}, answer}})
    == packets(
      {"\2", column_payload(json), column("shop__x", var_string, "?"), eof(), eof()}));
  const auto too_few = std::vector<std::string>{"x"};
  CHECK(relayed({{{.names = &too_few}, answer}}) == packets(answer));
}

std::string binary(wire_type type, std::string_view text) {
  auto result = std::string{};
  return put_binary_row(result, row(text), {&type, 1}) ? result.substr(2) : "wrong";
}

TEST_CASE("sql relay: values become what a server sends for a prepared statement") {
  CHECK(binary(int8, "-128") == "\x80");
  CHECK(binary(int16, "00042") == "\x2a\0"s);
  CHECK(binary(int24, "-1") == "\xff\xff\xff\xff");
  CHECK(binary(int64, "18446744073709551615") == std::string(8, '\xff'));
  CHECK(binary(int64, "-9223372036854775808") == "\0\0\0\0\0\0\0\x80"s);
  CHECK(binary(year, "2024") == "\xe8\7");
  CHECK(binary(float32, "1.5") == "\0\0\xc0\x3f"s);
  CHECK(binary(float64, "-2e0") == "\0\0\0\0\0\0\0\xc0"s);
  CHECK(binary(decimal, "001.50") == row("001.50"));
  CHECK(binary(bit, "\1\0"s) == "\2\1\0"s);
  CHECK(binary(date, "0000-00-00") == "\0"s);
  CHECK(binary(datetime, "2024-02-29 00:00:00.000") == "\4\xe8\7\2\x1d");
  CHECK(binary(timestamp, "2024-02-29 00:00:01") == "\7\xe8\7\2\x1d\0\0\1"s);
  CHECK(binary(datetime, "0000-00-00 00:00:00.01") == "\x0b\0\0\0\0\0\0\0\x10\x27\0\0"s);
  CHECK(binary(time, "00:00:00") == "\0"s);
  CHECK(binary(time, "-838:59:58") == "\x08\1\x22\0\0\0\x16\x3b\x3a"s);
  CHECK(binary(time, "-00:00:00.000001") == "\x0c\1\0\0\0\0\0\0\0\1\0\0\0"s);
  CHECK(binary(int8, "256") == "wrong");
  CHECK(binary(int32, "1x") == "wrong");
  CHECK(binary(date, "today") == "wrong");

  auto out = std::string{};
  CHECK(put_binary_row(out, "\xfb\1a\xfb\xfb\xfb\xfb\xfb", std::vector(7, blob)));
  CHECK(out == "\0\xf4\1\1a"s);
  CHECK(
    relayed({{converting, {"\1", column("", int8), eof(), row("x"), row("1"), eof()}}})
      .ends_with("Send the statement as text"));
}

TEST_CASE("sql relay: damaged answers give the same output in any pieces") {
  constexpr auto bits
    = std::array{"\xfe"sv, "\xff"sv, "\xfb"sv, "\0"sv, "\xfc\xff"sv, "-"sv};
  const auto valid = payloads{"\2",    column("shop__01", time),    column("", float64),
                              eof(),   row("1:2:3.4") + row("1e3"), eof(0, more),
                              ok(1, 1)};
  auto random = random_source{1};
  for (auto i = 0; i < 3'000; ++i) {
    auto answer = valid;
    auto& changed = answer[random.below(answer.size())];
    changed = test::damaged(changed, bits, random);
    const auto parts = std::vector<part>{{i % 2 == 0 ? only : converting, answer}};
    REQUIRE(in_pieces(parts, 0, 1'000) == in_pieces(parts, 0, random.between(1, 9)));
  }
}

} // namespace
} // namespace troupe::router
