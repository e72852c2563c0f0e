#include "router/front/routes/access_line.hpp"

#include <chrono>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

std::string line_of(std::string_view request, const access_result& result) {
  auto head = request_head{};
  REQUIRE(parse_request(request, {}, head).is == head_result::state::complete);
  auto log = std::string{};
  append_access_line("10.0.0.7", "T", access_subject{head}, result, log);
  return log;
}

TEST_CASE("access line: it has the format combined, and three fields more") {
  CHECK(
    line_of(
      "GET /a?b HTTP/1.1\r\nHost: a\r\nUser-Agent: curl/8\r\nReferer: http://b/\r\n\r\n",
      {200, 5, 1'002ms, "10.0.0.1:80", "4bf9"})
    == "10.0.0.7 - - [T] \"GET /a?b HTTP/1.1\" 200 5 \"http://b/\" \"curl/8\" 1.002 "
       "10.0.0.1:80 4bf9\n");
}

TEST_CASE("access line: what is missing is a hyphen, and quotes are escaped") {
  CHECK(
    line_of("GET /\" HTTP/1.0\r\nUser-Agent: a\\\"b\r\n\r\n", {499, 0, 0ms, "", "4bf9"})
    == "10.0.0.7 - - [T] \"GET /\\\" HTTP/1.0\" 499 0 \"-\" \"a\\\\\\\"b\" 0.000 - 4bf9\n");
}

TEST_CASE("access line: it names HTTP/2") {
  auto head = request_head{};
  head.method = "GET";
  head.target = "/";
  head.is_http2 = true;
  CHECK(access_subject{head}.request() == "GET / HTTP/2.0");
}

TEST_CASE("access line: a refused line is escaped and cut") {
  const auto logged = [](std::string_view first_line) {
    auto log = std::string{};
    append_access_line("10.0.0.7", "T", access_subject{first_line}, {400}, log);
    return log;
  };
  CHECK(
    logged("\x16\n\"\\\xff a")
    == R"(10.0.0.7 - - [T] "\x16\x0A\"\\\xFF a" 400 0 "-" "-" 0.000 - -)"
       "\n");
  CHECK(logged("").starts_with("10.0.0.7 - - [T] \"-\" 400 "));
  CHECK(logged(std::string(20'000, 'x')).size() == logged("x").size() + 1'023);
}

TEST_CASE("access line: times are in UTC") {
  auto clock = access_clock{};
  CHECK(clock.text_of(wall_point{1'798'018'205'999ms}) == "23/Dec/2026:09:30:05 +0000");
  CHECK(clock.text_of(wall_point{1'798'018'206'000ms}) == "23/Dec/2026:09:30:06 +0000");
  CHECK(clock.text_of(wall_point{0s}) == "01/Jan/1970:00:00:00 +0000");
}

} // namespace
} // namespace troupe::router
