#include "router/front/routes/request_key.hpp"
#include "router/front/routes/static_file.hpp"
#include "router/http/networks_io.hpp"
#include "router/http/proxy_header_io.hpp"

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

/// A request whose head stays valid.
struct parsed_request {
  explicit parsed_request(const std::string& fields, std::string_view target = "/")
      : text{
        "GET " + std::string{target} + " HTTP/1.1\r\nHost: a\r\n" + fields + "\r\n"} {
    REQUIRE(parse_request(text, {}, head).is == head_result::state::complete);
  }
  parsed_request(const parsed_request&) = delete;
  parsed_request& operator=(const parsed_request&) = delete;

  std::string text;
  request_head head;
};

TEST_CASE("request_key: every part of a request can decide") {
  const auto x = parsed_request{
    "X-User: ann\r\nCookie: a=1; id=7\r\nCookie: b=2\r\n", "/path?x=1&id=8"};
  for (const auto& [given_name, value] :
       std::vector<std::pair<std::string, std::string_view>>{
         {"address", "10.0.0.7"},
         {"url", "/path?x=1&id=8"},
         {"host", "a"},
         {"header X-User", "ann"},
         {"cookie id", "7"},
         {"cookie b", "2"},
         {"cookie c", ""},
         {"argument id", "8"},
         {"argument i", ""}}) {
    const auto& name = given_name;
    CAPTURE(name);
    auto key = request_key{};
    CHECK_FALSE(read_value(name, key));
    CHECK(value_of(key, x.head, "10.0.0.7") == value);
  }
  auto key = request_key{};
  for (const auto* const wrong : {"", "adress", "header", "url x"})
    CHECK(read_value(wrong, key));
}

TEST_CASE("static_file: conditions and ranges decide what is sent") {
  const auto file = file_info{"a/b.html", 1'000, wall_point{1'798'000'000s}};
  const auto answer = [&](const std::string& fields) {
    const auto x = parsed_request{fields};
    return answer_with_file(file_request{x.head}, file);
  };
  const auto whole = answer("");
  CHECK(whole.status == 200);
  CHECK(whole.bytes == 1'000);
  const auto contains = [](const file_answer& x, std::string_view text) {
    return x.fields.find(text) != std::string::npos;
  };
  CHECK(contains(whole, "Content-Type: text/html\r\n"));
  CHECK(contains(whole, "Last-Modified: Wed, 23 Dec 2026 04:26:40 GMT\r\n"));
  const auto begin = whole.fields.find("ETag: ") + 6;
  const auto tag = whole.fields.substr(begin, whole.fields.find('\r') - begin);
  CHECK(answer("If-None-Match: \"x\", " + tag + "\r\n").status == 304);
  CHECK(answer("If-None-Match: \"x\"\r\n").status == 200);
  CHECK(answer("If-Modified-Since: Wed, 23 Dec 2026 04:26:40 GMT\r\n").status == 304);
  struct expectation {
    std::string_view range;
    unsigned status;
    std::uint64_t first;
    std::uint64_t bytes;
  };
  for (const auto& [given_range, status, first, bytes] : std::vector<expectation>{
         {"bytes=0-99", 206, 0, 100},
         {"bytes=900-", 206, 900, 100},
         {"bytes=-100", 206, 900, 100},
         {"bytes=-2000", 206, 0, 1'000},
         {"bytes=990-2000", 206, 990, 10},
         {"bytes=1000-", 416, 0, 0},
         {"bytes=5-1", 200, 0, 1'000},
         {"bytes=0-1,5-6", 200, 0, 1'000},
         {"lines=0-1", 200, 0, 1'000}}) {
    const auto& range = given_range;
    CAPTURE(range);
    const auto x = answer("Range: " + std::string{range} + "\r\n");
    CHECK(x.status == status);
    CHECK(x.first == first);
    CHECK(x.bytes == bytes);
  }
  CHECK(contains(answer("Range: bytes=0-9\r\n"), "Content-Range: bytes 0-9/1000\r\n"));
  CHECK(answer("Range: bytes=0-9\r\nIf-Range: \"old\"\r\n").status == 200);
}

TEST_CASE("proxy_header: both versions name the client") {
  using state = proxy_header::state;
  const auto binary = [](char command, char family, std::string_view addresses) {
    auto result = std::string{"\r\n\r\n\0\r\nQUIT\n", 12};
    result += {command, family, '\0', static_cast<char>(addresses.size())};
    return result.append(addresses);
  };
  constexpr auto v4 = std::string_view{"\x0a\0\0\x07\x0a\0\0\x01\x10\0\0\x50", 12};
  const auto v6
    = std::string{"\x20\x01", 2} + std::string(13, '\0') + "\x09" + std::string(20, '\0');
  for (const auto& [given_text, client] :
       std::vector<std::pair<std::string, std::string_view>>{
         {"PROXY TCP4 10.0.0.7 10.0.0.1 5000 80\r\n", "10.0.0.7"},
         {"PROXY TCP6 2001::9 ::1 5000 80\r\n", "2001::9"},
         {"PROXY UNKNOWN\r\n", ""},
         {binary('\x21', '\x11', v4), "10.0.0.7"},
         {binary('\x21', '\x21', v6), "2001::9"},
         {binary('\x20', '\0', ""), ""}}) {
    const auto& text = given_text;
    CAPTURE(text);
    const auto found = parse_proxy_header(text + "GET /");
    CHECK(found.is == state::complete);
    CHECK(found.bytes == text.size());
    CHECK(found.client == client);
    for (std::size_t i = 0; i < text.size(); ++i)
      CHECK(parse_proxy_header(std::string_view{text}.substr(0, i)).is == state::partial);
  }
  for (const auto& text :
       {std::string{"GET / HTTP/1.1\r\n"}, std::string{"PROXY TCP4 a b 1 2\r\n"},
        "PROXY " + std::string(200, 'x'), binary('\x11', '\x11', v4)})
    CHECK(parse_proxy_header(text).is == state::rejected);
}

TEST_CASE("client_behind: only proxies are believed") {
  auto proxies = network_set{};
  REQUIRE_FALSE(proxies.add("10.0.0.0/8"));
  const auto client = [&](std::string_view peer, const std::string& fields) {
    const auto x = parsed_request{fields};
    return std::string{client_behind(proxies, peer, x.head)};
  };
  CHECK(client("1.1.1.1", "X-Forwarded-For: 2.2.2.2\r\n") == "1.1.1.1");
  CHECK(client("10.0.0.1", "X-Forwarded-For: 2.2.2.2\r\n") == "2.2.2.2");
  CHECK(
    client("10.0.0.1", "X-Forwarded-For: 3.3.3.3, 2.2.2.2, 10.0.0.2\r\n") == "2.2.2.2");
  CHECK(
    client("10.0.0.1", "X-Forwarded-For: 2.2.2.2\r\nX-Forwarded-For: 10.0.0.3\r\n")
    == "2.2.2.2");
  CHECK(client("10.0.0.1", "X-Forwarded-For: unknown\r\n") == "10.0.0.1");
  CHECK(client("10.0.0.1", "") == "10.0.0.1");
  CHECK(client("10.0.0.1", "X-Real-IP: 2.2.2.2\r\n") == "2.2.2.2");
  CHECK(client("10.0.0.1", "X-Real-IP: me\r\n") == "10.0.0.1");
  CHECK(client("1.1.1.1", "X-Real-IP: 2.2.2.2\r\n") == "1.1.1.1");
  CHECK(
    client("10.0.0.1", "X-Real-IP: 3.3.3.3\r\nX-Forwarded-For: 2.2.2.2\r\n")
    == "2.2.2.2");
}

TEST_CASE("network_of: clients of IPv6 have a whole network") {
  CHECK(network_of("10.0.0.1") == "10.0.0.1");
  CHECK(network_of("2001:db8:1:2:3:4:5:6") == network_of("2001:db8:1:2::1"));
  CHECK(network_of("2001:db8:1:2::1") != network_of("2001:db8:1:3::1"));
}

} // namespace
} // namespace troupe::router
