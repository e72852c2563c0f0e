#include "actors/base/bytes.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/relay/binary_row.hpp"
#include "router/sql/relay/parameters.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <bit>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::string_literals;
using namespace std::string_view_literals;
using enum wire_type;

struct parameter {
  wire_type type;
  std::string bytes;
  bool is_unsigned = false;
};

parameter counted(wire_type type, std::string_view bytes) {
  auto result = parameter{type, {}};
  put_text(result.bytes, bytes);
  return result;
}

parameter real(double value) {
  auto result = parameter{float64, {}};
  append_little_endian(result.bytes, std::bit_cast<std::uint64_t>(value), 8);
  return result;
}

const auto one = parameter{int8, "\1"};
const auto execute_head = "\x17\1\0\0\0\0\1\0\0\0"s;

std::string execution(const std::vector<parameter>& all) {
  auto result = execute_head + std::string((all.size() + 7) / 8, '\0') + '\1';
  for (const auto& x : all)
    result += {static_cast<char>(x.type), x.is_unsigned ? '\x80' : '\0'};
  for (const auto& x : all)
    result += x.bytes;
  return result;
}

/// The texts with "|" between them, or the code of the error.
std::string filled(
  std::string_view text, std::string_view payload, parameter_state& state,
  const sql::syntax& syntax = {}, std::size_t bytes_max = 1'000) {
  const auto made = with_parameters(text, syntax, payload, state, bytes_max);
  if (const auto* why = std::get_if<sql_error>(&made))
    return "error " + std::to_string(why->code);
  auto result = std::string{};
  for (const auto& x : std::get<1>(made))
    result.append(result.empty() ? "" : "|").append(x);
  return result;
}

std::string with(
  std::string_view text, const std::vector<parameter>& all,
  const sql::syntax& syntax = {}) {
  auto state = parameter_state{static_cast<std::uint16_t>(all.size())};
  return filled(text, execution(all), state, syntax);
}

std::string literal(const parameter& x, const sql::syntax& syntax = {}) {
  return with("?", {x}, syntax);
}

constexpr auto refused = "error 1235"sv;
constexpr auto malformed = "error 1210"sv;

TEST_CASE("sql parameters: numbers") {
  CHECK(literal({int8, "\xff"}) == "-1");
  CHECK(literal({int8, "\xff", true}) == "255");
  CHECK(literal({int32, "\0\0\0\x80"s}) == "-2147483648");
  CHECK(literal({int64, "\0\0\0\0\0\0\0\x80"s}) == "-9223372036854775808");
  CHECK(literal({int64, std::string(8, '\xff'), true}) == "18446744073709551615");
  CHECK(literal(real(1)) == "1e+00");
  CHECK(literal(real(-0.1)) == "-1e-01");
  CHECK(literal({float32, "\xcd\xcc\xcc\x3d"}) == "1.0000000149011612e-01");
  CHECK(literal(real(std::numeric_limits<double>::infinity())) == refused);
  CHECK(literal(real(std::numeric_limits<double>::quiet_NaN())) == refused);
  CHECK(literal(counted(decimal, "-12.50")) == "-12.50");
  CHECK(literal(counted(decimal, "+.5")) == "0.5");
  CHECK(literal(counted(decimal, "1.5E+3")) == "1500");
  CHECK(literal(counted(old_decimal, "15e-4")) == "0.0015");
  for (const auto* wrong : {"", "-", ".", "1 OR 1", "1.2.3", "--1", "1e", "1e999", "0x1"})
    CHECK(literal(counted(decimal, wrong)) == refused);
}

TEST_CASE("sql parameters: dates and times") {
  CHECK(literal(counted(date, "\xe8\7\2\x1d")) == "DATE'2024-02-29'");
  CHECK(literal(counted(date, "")) == "'0000-00-00'");
  CHECK(literal(counted(date, "\xe8\7\2\x1e")) == "'2024-02-30'");
  CHECK(literal(counted(date, "\xe8\7\x0d\1")) == refused);
  CHECK(literal(counted(datetime, "\xe8\7\2\1")) == "TIMESTAMP'2024-02-01 00:00:00'");
  CHECK(
    literal(counted(timestamp, "\xe8\7\2\1\3\4\5\6\0\0\0"s))
    == "TIMESTAMP'2024-02-01 03:04:05.000006'");
  CHECK(literal(counted(time, "")) == "TIME'00:00:00'");
  CHECK(literal(counted(time, "\1\x22\0\0\0\x16\x3b\x3a"s)) == "TIME'-838:59:58'");
  CHECK(literal(counted(time, "\0\x23\0\0\0\0\0\0"s)) == refused);
}

TEST_CASE("sql parameters: texts and blobs") {
  const auto awkward = counted(var_string, R"(a'b\"?)");
  CHECK(literal(awkward) == R"('a''b\\"?')");
  CHECK(literal(awkward, {.has_escapes = false}) == R"('a''b\"?')");
  CHECK(literal(counted(blob, "\0'\xff"s)) == "_binary X'0027ff'");
  CHECK(literal(counted(long_blob, "")) == "_binary X''");
  CHECK(literal({null, ""}) == "NULL");
  CHECK(literal(counted(wire_type{100}, "a")) == malformed);
  const auto pair = counted(string, "\xbf\\'");
  CHECK(literal(pair, {.charset = sql::syntax::pairs::gbk}) == "'\xbf\\'''");
  CHECK(literal(pair, {.charset = sql::syntax::pairs::sjis}) == "'\xbf\\\\'''");
}

TEST_CASE("sql parameters: no text ends its literal early") {
  using enum sql::syntax::pairs;
  constexpr auto bytes = "'\\\x81\xa1\xbf\xe0\xfe"sv;
  auto wrong = 0;
  for (const auto charset : {none, big5, gbk, sjis})
    for (const auto has_escapes : {false, true})
      for (std::size_t i = 0; i < std::size_t{7} * 7 * 7 * 7; ++i) {
        const auto syntax = sql::syntax{.has_escapes = has_escapes, .charset = charset};
        const auto value = std::string{
          bytes[i % 7], bytes[i / 7 % 7], bytes[i / 49 % 7], bytes[i / 343]};
        const auto text = with("?,x", {counted(string, value)}, syntax);
        wrong += lexer{text, syntax}.next().raw.size() + 2 != text.size();
      }
  CHECK(wrong == 0);
}

TEST_CASE("sql parameters: a literal does not change the words around it") {
  CHECK(
    with("SELECT '?', `?`, ? /* ? */ -- ?", {one}) == "SELECT '?', `?`, 1 /* ? */ -- ?");
  CHECK(with("SELECT?e1", {one}) == "SELECT 1 e1");
  CHECK(with("SELECT 1--?", {{int8, "\xff"}}) == "SELECT 1---1");
  CHECK(with("SELECT ? 'b'", {counted(string, "a")}) == "SELECT ('a') 'b'");
  CHECK(with("SELECT 1", {}) == "SELECT 1");
  CHECK(with("SELECT :name", {one}) == refused);
}

TEST_CASE("sql parameters: LIMIT gets digits") {
  const auto ten = counted(var_string, "10");
  CHECK(with("a = ? LIMIT ?, ?", {ten, ten, real(5)}) == "a = '10' LIMIT 10, 5");
  CHECK(with("LIMIT 1 OFFSET ?", {ten}) == "LIMIT 1 OFFSET 10");
  CHECK(with("IF((SELECT 1 LIMIT 1), ?, 0)", {ten}) == "IF((SELECT 1 LIMIT 1), '10', 0)");
  for (const auto& wrong : {counted(string, "1;"), real(1.5), parameter{int8, "\xff"}})
    CHECK(with("LIMIT ?", {wrong}) == refused);
}

TEST_CASE("sql parameters: a whole item of ORDER BY or GROUP BY is refused") {
  for (const auto* text :
       {"ORDER BY ?", "order by a, ? DESC", "GROUP BY ? HAVING 1", "ORDER BY ((?)), a",
        "ORDER BY f(a, b), -?", "(SELECT a ORDER BY ?) + 1", "ORDER BY t.limit, ?",
        "ORDER BY (SELECT 1 ORDER BY a LIMIT 1), ?;"})
    CHECK_MESSAGE(with(text, {one}) == refused, text);
  for (const auto* text :
       {"ORDER BY a = ?", "ORDER BY ? + a", "ORDER BY (?) * a", "ORDER BY FIELD(a, ?)",
        "ORDER BY a LIMIT 1, ?", "ORDER BY ? IS NULL", "SELECT (SELECT a ORDER BY b), ?",
        "GROUP BY a UNION SELECT 1, ?", "GROUP BY a HAVING b IN (2, ?)",
        "ORDER BY a - ?"})
    CHECK_MESSAGE(!with(text, {one}).starts_with("error"), text);
}

TEST_CASE("sql parameters: types are remembered, and long data is used once") {
  auto state = parameter_state{2};
  const auto without_types = execute_head + "\0\0\7\1b"s;
  CHECK(filled("?,?", without_types, state) == malformed);
  state.long_data[1] = "long";
  CHECK(filled("?,?", execution({one, {string, ""}}), state) == "1,'long'");
  CHECK(filled("?,?", without_types, state) == "7,'b'");
  CHECK(filled("?,?", execute_head + "\1\0\1c"s, state) == "NULL,'c'");
  state.long_data[0] = "1";
  CHECK(filled("?,?", without_types, state) == malformed);
  CHECK(state.long_data.empty());
}

TEST_CASE("sql parameters: a bulk execution gives a text for each row") {
  auto state = parameter_state{2};
  const auto payload
    = "\xfa\1\0\0\0\x80\0\1\0\xfe\0"s + "\0\5\0\1a"s + "\1\2" + "\3\0\0"s;
  CHECK(filled("(?,?)", payload, state) == "(5,'a')|(NULL,DEFAULT)|(IGNORE,'')");
  CHECK(filled("(?,?)", "\xfa\1\0\0\0\0\0\0\6\1"s, state) == "(6,NULL)");
  CHECK(filled("(?,?)", payload, state, {}, 31) == refused);
  CHECK(filled("(?,?)", payload, state, {}, 32) != refused);
  CHECK(filled("(?,?)", payload + "\1", state) == malformed);
  CHECK(filled("(?,?)", payload + "\1\4", state) == malformed);
  state = {};
  CHECK(filled("()", payload, state) == malformed);
}

TEST_CASE("sql parameters: a damaged command gives an error, or literals") {
  constexpr auto bits
    = std::array{"\xfe"sv, "\xfb"sv, "\0"sv, "'"sv, R"(\)"sv, ";"sv, "e9"sv};
  const auto valid = execution(
    {one, real(2), counted(decimal, "1.5"), counted(string, "abc"), counted(blob, "x"),
     counted(time, "\0\1\0\0\0\1\1\1"s), counted(datetime, "\xe8\7\2\1")});
  for (std::size_t size = 0; size < valid.size(); ++size) {
    auto state = parameter_state{7};
    CHECK(filled("?,?,?,?,?,?,?", valid.substr(0, size), state) == malformed);
  }
  auto random = random_source{1};
  for (auto i = 0; i < 20'000; ++i) {
    auto state = parameter_state{7};
    const auto text = filled("?,?,?,?,?,?,?", test::damaged(valid, bits, random), state);
    auto words = lexer{text, {}};
    auto commas = 0;
    for (auto x = words.next(); x.what != lexeme::kind::end; x = words.next())
      commas += x.is(",") ? 1 : x.is(";") ? 1'000 : 0;
    REQUIRE(
      (text.starts_with("error") || (commas > 0 && commas % 6 == 0 && commas < 1'000)));
  }
}

TEST_CASE("sql parameters: the columns of a prepared statement") {
  const auto answer = [](wire_type type, std::uint8_t decimals) {
    const auto last = column_definition{
      .name = "b", .type = static_cast<std::uint8_t>(type), .decimals = decimals};
    return sql_packet(1, "\0\1\0\0\0\2\0\1\0\0\0\0"s)
           + sql_packet(2, column_payload({.name = "?", .type = 4})) + eof_packet(3, 0)
           + sql_packet(4, column_payload({.name = "a"}))
           + sql_packet(5, column_payload(last)) + eof_packet(6, 0);
  };
  const auto columns = read_prepared_columns(answer(float64, 31));
  CHECK(columns.names == std::vector<std::string>{"a", "b"});
  CHECK(columns.is_exact_as_text);
  CHECK(read_prepared_columns(answer(decimal, 2)).is_exact_as_text);
  CHECK(!read_prepared_columns(answer(float32, 31)).is_exact_as_text);
  CHECK(!read_prepared_columns(answer(float64, 2)).is_exact_as_text);
  CHECK(!read_prepared_columns(answer(int8, 0).substr(0, 70)).is_exact_as_text);
}

} // namespace
} // namespace troupe::router
