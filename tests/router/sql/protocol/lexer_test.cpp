#include "router/sql/protocol/lexer.hpp"

#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::sql;

namespace {

/// The words with blanks between them, and numbers in angle brackets.
std::string words_in(std::string_view text, const sql::syntax& syntax = {}) {
  auto result = std::string{};
  auto words = lexer{text, syntax};
  for (auto x = words.next(); x.what != lexeme::kind::end; x = words.next()) {
    const auto is_number = x.what == lexeme::kind::number;
    result.append(result.empty() ? "" : " ").append(is_number ? "<" : "");
    result.append(x.raw).append(is_number ? ">" : "");
  }
  return words.is_cut() ? result + " ..." : result;
}

} // namespace

TEST_CASE("sql words: a number ends where a server ends it") {
  CHECK(words_in("1e5from 1.5from 1.from") == "<1e5> from <1.5> from <1.> from");
  CHECK(words_in(".5e-3x 1E+2 -7") == "<.5e-3> x <1E+2> - <7>");
  CHECK(words_in("0x1f 0b10 1.2.3") == "<0x1f> <0b10> <1.2> <.3>");
  CHECK(words_in(R"(\Nfrom)") == R"(\N from)");
}

TEST_CASE("sql words: a name may begin with digits") {
  CHECK(words_in("1st 1e 1e+ 0x1g 0X1f 0b12 0x") == "1st 1e 1e + 0x1g 0X1f 0b12 0x");
  CHECK(words_in("t.1e5 t.123.5x 1t.2") == "t . 1e5 t . 123 . 5x 1t . 2");
  CHECK(words_in("t .5 `t`.5 t. 5") == "t <.5> `t` <.5> t . <5>");
}

TEST_CASE("sql words: each server executes its own comments") {
  constexpr auto text = std::string_view{
    "/*!a*/ /*!40000 b*/ /*!80000 c*/ /*!90000 d*/ /*M!e*/ /*M!100100 f*/ /*!100100 g*/ "
    "/*M!999999 h*/ /*+ i */ /*!080000 j*/"};
  CHECK(words_in(text) == "a b e f g");
  CHECK(words_in(text, {.version = 80'402, .is_mysql = true}) == "a b c j");
}

TEST_CASE("sql words: only skipped code has nested comments") {
  CHECK(words_in("a /*!999999 b /* c */ d */ e") == "a e");
  CHECK(words_in("a /*!50000 b /* c */ d */ e") == "a b d e");
  CHECK(words_in("a /* b /* c */ d") == "a d");
  CHECK(words_in("a /*M! b /* c */ d", {.is_mysql = true}) == "a d");
  CHECK(words_in("a --\x7f b\nc --d") == "a c - - d");
}

TEST_CASE("sql words: a text that ends too early is known") {
  CHECK(words_in("a 'b") == "a 'b ...");
  CHECK(words_in(R"(a 'b\')") == R"(a 'b\' ...)");
  CHECK(words_in("a /* b") == "a ...");
  CHECK(words_in("a /*! b") == "a b ...");
  CHECK(words_in("a '' -- b") == "a ''");
}

} // namespace troupe::router
