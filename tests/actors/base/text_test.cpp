#include "actors/base/text.hpp"

#include <cstdint>

#include <doctest/doctest.h>

namespace troupe {

TEST_CASE("text: a number is the whole text, and fits its type") {
  CHECK(parse_number<std::uint8_t>("255") == 255);
  CHECK(parse_number<std::uint8_t>("fF", 16) == 255);
  CHECK(parse_number<std::int64_t>("-7") == -7);
  CHECK(parse_number<double>("1.5e1") == 15.0);
  for (const auto* x : {"", "256", "-1", "+1", " 1", "1 ", "0x1", "1.0"})
    CHECK_FALSE(parse_number<std::uint8_t>(x));
}

TEST_CASE("text: take_number removes only a number that it has read") {
  auto text = std::string_view{"300ms"};
  CHECK_FALSE(take_number<std::uint8_t>(text));
  CHECK(take_number<int>(text) == 300);
  CHECK(text == "ms");
}

TEST_CASE("text: split and join keep empty parts, and split_words drops them") {
  CHECK(join(split(",a,,b,", ','), "|") == "|a||b|");
  CHECK(join(split_words(" a\t\nb "), "|") == "a|b");
  CHECK(split_words("  ").empty());
}

TEST_CASE("text: trimmed removes the given characters at both ends") {
  CHECK(trimmed(" a b\t ") == "a b\t");
  CHECK(trimmed(" a b\t ", white_space) == "a b");
  CHECK(trimmed("  ").empty());
}

TEST_CASE("text: a replacement is not searched again") {
  CHECK(replace_all("a'b'", "'", "''") == "a''b''");
}

} // namespace troupe
