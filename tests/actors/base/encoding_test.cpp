#include "actors/base/encoding.hpp"

#include <doctest/doctest.h>

namespace troupe {

TEST_CASE("encoding: hex has two digits for each byte") {
  CHECK(to_hex("\x01\xff") == "01ff");
  CHECK(from_hex("01fF") == "\x01\xff");
  CHECK_FALSE(from_hex("012"));
  CHECK_FALSE(from_hex("0g"));
}

TEST_CASE("encoding: base64url has one spelling") {
  CHECK(to_base64url("\xfb\xff") == "-_8");
  CHECK(from_base64url("-_8") == "\xfb\xff");
  for (const auto* x : {"-_8=", "-_8.", "+/8", "-_9", "- _8", "A"})
    CHECK_FALSE(from_base64url(x));
}

TEST_CASE("encoding: base64 is read as people paste it") {
  CHECK(to_base64("\xfb\xff") == "+/8=");
  CHECK(from_any_base64(" +/\r\n8=\n") == "\xfb\xff");
}

TEST_CASE("encoding: percent codes are decoded once, and a plus stays") {
  CHECK(percent_encode("a b/~\xff") == "a%20b%2F~%FF");
  CHECK(percent_decode("%2541+%2f") == "%41+/");
  CHECK_FALSE(percent_decode("%41%4"));
  CHECK(percent_decode_leniently("%%41%4") == "%A%4");
}

} // namespace troupe
