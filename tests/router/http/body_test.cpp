#include "router/http/body.hpp"

#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

/// All payload of `input`. Removes from it what belongs to the body.
std::string read(body_reader& body, std::string_view& input) {
  auto result = std::string{};
  while (!input.empty() && !body.done() && !body.broken()) {
    const auto piece = body.next(input);
    result += piece.payload;
    input.remove_prefix(piece.used);
  }
  return result;
}

TEST_CASE("http body: one of a known length ends after so many bytes") {
  auto body = body_reader{body_kind::length, 5};
  auto input = std::string_view{"abc"};
  CHECK(read(body, input) == "abc");
  CHECK_FALSE(body.done());
  input = "defg";
  CHECK(read(body, input) == "de");
  CHECK(body.done());
  CHECK(input == "fg");
}

TEST_CASE("http body: without a body nothing is read") {
  CHECK(body_reader{}.done());
  CHECK(body_reader{body_kind::none, 0}.done());
  CHECK(body_reader{body_kind::length, 0}.done());
}

TEST_CASE("http body: until the end of the connection, everything is payload") {
  auto body = body_reader{body_kind::until_close, 0};
  auto input = std::string_view{"0\r\n\r\n"};
  CHECK(read(body, input) == "0\r\n\r\n");
  CHECK(body.until_close());
  CHECK_FALSE(body.done());
}

TEST_CASE("http body: extensions and trailers are dropped, up to a limit") {
  const auto with = [](std::size_t bytes) {
    return "1;" + std::string(bytes / 2, 'x') + "\r\na\r\n0\r\n"
           + std::string(bytes / 2, 'y') + "\r\n\r\n";
  };
  for (const auto bytes : {8'192, 8'194}) {
    auto body = body_reader{body_kind::chunked, 0};
    const auto text = with(static_cast<std::size_t>(bytes));
    auto input = std::string_view{text};
    CHECK(read(body, input) == "a");
    CHECK(body.done() == (bytes == 8'192));
    CHECK(body.broken() == (bytes != 8'192));
  }
}

} // namespace
} // namespace troupe::router
