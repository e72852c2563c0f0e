#include "router/front/cache/policy.hpp"
#include "router/front/routes/explain.hpp"
#include "router/front/routes/front_file.hpp"
#include "tests/router/front/cache/bodies.hpp"

#include <chrono>
#include <string>
#include <tuple>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

constexpr auto answered_at = time_point{100s};

/// The fetch took one second.
std::optional<cached_page> page_with(const std::string& fields, unsigned status = 200) {
  auto route = front::route{};
  route.cache = cache_rule{.fresh_for = 10s, .stale = 20s, .stale_if_error = 30s};
  return page_of(
    route, status, fields.empty() ? "" : fields + "\r\n",
    {answered_at - 1s, answered_at, wall_point{1'000'000'000s}});
}

struct request_with {
  explicit request_with(const std::string& fields, const std::string& method = "GET")
      : text{method + " / HTTP/1.1\r\nHost: a\r\n" + fields + "\r\n\r\n"} {
    REQUIRE(parse_request(text, {}, head).is == head_result::state::complete);
  }
  std::string text;
  request_head head;
};

TEST_CASE(
  "cache policy: the response names the times, and the route those that it omits") {
  const auto table = std::vector<std::tuple<std::string, int, int, int>>{
    {"", 10, 30, 40},
    {"Surrogate-Control: max-age=5+60;edge", 5, 25, 35},
    {"CDN-Cache-Control: max-age=600", 10, 30, 40},
    {"Pragma: no-cache\r\nCache-Control: max-age=60", 59, 79, 89},
    {"Cache-Control: max-age=60", 59, 79, 89},
    {"Cache-Control: Max-Age=\"60\"\r\nAge: 50", 9, 29, 39},
    {"Cache-Control: max-age=60\r\nCache-Control: max-age=5", 4, 24, 34},
    {"Cache-Control: max-age=5, s-maxage=60", 59, 59, 59},
    {"Cache-Control: max-age=60, must-revalidate, stale-if-error=5", 59, 59, 59},
    {"Cache-Control: max-age=0, stale-while-revalidate=5, stale-if-error=7", -1, 4, 6},
    {"Expires: Sun, 09 Sep 2001 01:47:40 GMT", 59, 79, 89},
    {"Expires: Mon, 01 Jan 1990 00:01:00 GMT\r\nDate: Mon, 01 Jan 1990 00:00:00 GMT", 59,
     79, 89},
    {"Expires: 0\r\nCache-Control: max-age=60", 59, 79, 89}};
  for (const auto& [fields, fresh, stale, error] : table) {
    const auto shown = fields;
    INFO(shown);
    const auto page = page_with(fields);
    REQUIRE(page);
    CHECK(page->fresh_until == answered_at + fresh * 1s);
    CHECK(page->stale_until == answered_at + stale * 1s);
    CHECK(page->error_until == answered_at + error * 1s);
  }
}

TEST_CASE("cache policy: a time that is too large does not wrap around") {
  const auto page = page_with(
    "Cache-Control: max-age=99999999999999999999999, stale-if-error=9999999999999");
  REQUIRE(page);
  CHECK(page->error_until > answered_at + 24h * 365 * 100);
}

TEST_CASE("cache policy: what may be personal, or is a stream, is not kept") {
  for (const std::string fields :
       {"Set-Cookie: a=b",
        "set-cookie: a=b\r\nCache-Control: public, max-age=60",
        "Cache-Control: max-age=60,PRIVATE",
        "Cache-Control: private=\"a\"",
        "Cache-Control: no-store",
        "Cache-Control: no-cache",
        "Cache-Control: max-age=0",
        "Cache-Control: max-age=-1",
        "Expires: 0",
        "Vary: Accept, *",
        "Vary: X-Forwarded-For",
        "X-Accel-Redirect: /a",
        "Troupe-Purge: a",
        "Content-Type: text/event-stream",
        "Pragma: No-Cache",
        "Surrogate-Control: no-store;edge",
        "Surrogate-Control: max-age=0",
        "CDN-Cache-Control: private",
        "CDN-Cache-Control: no-store\r\nCache-Control: max-age=60",
        "WWW-Authenticate: Negotiate abc",
        "WWW-Authenticate: Basic, NTLM",
        "Cache-Control: max-age=60\r\nAge: 600"}) {
    INFO(fields);
    CHECK(!page_with(fields));
  }
}

TEST_CASE(
  "cache policy: other statuses need a time of their own, and errors never stay") {
  CHECK(page_with("", 404));
  CHECK(!page_with("", 302));
  CHECK(page_with("Cache-Control: max-age=60", 302));
  for (const auto status : {206U, 304U, 500U, 503U})
    CHECK(!page_with("Cache-Control: max-age=60", status));
}

TEST_CASE("cache policy: a request that may name a user does not use the cache") {
  const auto obstacle = [](const std::string& fields, bool with_cookies = false) {
    const auto rule = cache_rule{.with_cookies = with_cookies};
    return std::string{cache_request_of(request_with{fields}.head, rule, "at").obstacle};
  };
  CHECK(obstacle("Cookie: at=1; troupe-room-sale=2").empty());
  CHECK(obstacle("Cookie: at=1\r\nCookie: at2=1") == "cookie");
  CHECK(obstacle("Cookie: a=1", true).empty());
  CHECK(obstacle("authorization: a", true) == "authorization");
  CHECK(obstacle("Cache-Control: no-cache").empty());
  CHECK(obstacle("Cache-Control: no-store") == "request");
  CHECK(obstacle("Content-Length: 1") == "request");
  CHECK(obstacle("Connection: accept") == "request");
  CHECK(cache_request_of(request_with{"A: b", "POST"}.head, {}, "").obstacle == "method");
}

TEST_CASE("cache policy: fields that may be credentials are part of the key") {
  const auto key = [](const std::string& field) {
    auto result = std::string{};
    append_credentials(request_with{field}.head, result);
    return result;
  };
  for (const std::string name :
       {"X-Api-Key", "apikey", "X_API_KEY", "PRIVATE-TOKEN", "X-Auth", "Remote-User",
        "Cf-Access-Jwt-Assertion", "X-Session-Id", "X-Client-Cert"})
    CHECK_MESSAGE(key(name + ": a") != key(name + ": b"), name);
  for (const std::string name :
       {"User-Agent", "Sec-Fetch-User", "Cookie", "X-Request-Id"})
    CHECK_MESSAGE(key(name + ": a").empty(), name);
}

TEST_CASE("cache policy: an empty field is another variant than an absent one") {
  const auto variant = [](const std::string& fields) {
    return variant_of(request_with{fields}.head, {"a", "b"});
  };
  CHECK(variant("A: 1\r\nC: 2") == variant("a: 1"));
  CHECK(variant("A: 1") != variant("B: 1"));
  CHECK(variant("A:") != variant("C:"));
}

TEST_CASE("cache policy: conditions and ranges are answered from the page") {
  auto page = *page_with("ETag: \"a\"\r\nLast-Modified: Mon, 01 Jan 1990 00:00:00 GMT");
  auto store = page_store{100};
  const auto text = std::string{"0123456789"};
  page.body = body_in(store, text);
  const auto table = std::vector<std::tuple<std::string, unsigned, std::string>>{
    {R"(If-None-Match: "b", W/"a")", 304, ""},
    {"If-Modified-Since: Mon, 01 Jan 1990 00:00:00 GMT", 304, ""},
    {"If-Modified-Since: Mon, 01 Jan 1990 00:00:00 GMT\r\nIf-None-Match: \"b\"", 200,
     text},
    {"Range: bytes=-2", 206, "89"},
    {"Range: bytes=1-2\r\nIf-Range: \"a\"", 206, "12"},
    {"Range: bytes=1-2\r\nIf-Range: \"b\"", 200, text},
    {"Range: bytes=10-", 416, ""}};
  for (const auto& [fields, status, body] : table) {
    const auto shown = fields;
    INFO(shown);
    const auto request = request_with{fields};
    auto lines = std::string{};
    const auto part
      = part_for({}, page, request.head, cache_request_of(request.head, {}, ""), lines);
    CHECK(part.status == status);
    CHECK(text.substr(part.body.first, part.body.bytes) == body);
  }
}

TEST_CASE("cache policy: a 304 replaces the fields that it has, except the length") {
  const auto old
    = cached_page{.fields = "A: 1\r\nB: 1\r\nDate: x\r\nContent-Length: 5\r\n"};
  CHECK(
    refreshed_fields(old, "b: 2\r\nContent-Length: 0\r\n")
    == "A: 1\r\nContent-Length: 5\r\nb: 2\r\n");
}

TEST_CASE("cache policy: explain names the limits, the room and the cache of a route") {
  const auto rules = front::parse_front_rules(
    R"(
limits.buy = {key = "all", rate = "5/s"}
rooms.sale = {admit = "5/s"}
groups.app = {servers = ["127.0.0.1:1"]}
[[routes]]
prefix = "/"
group = "app"
limits = ["buy"]
room = "sale"
cache = {for = "1 s", stale = "30 s", tags = ["item-{argument.id}"]})",
    "f");
  REQUIRE_MESSAGE(rules, render(rules.error()));
  const auto steps = explain_request(*rules, {"http://a/?id=7"});
  REQUIRE(steps);
  auto text = std::string{};
  for (const auto& x : *steps)
    text += x.step + " " + x.text + "\n";
  for (const auto* part :
       {"limit buy:", "room sale:", "cache for 1 s, stale 30 s;", "tag item-7\n"})
    CHECK_MESSAGE(text.find(part) != std::string::npos, text);
}

} // namespace
} // namespace troupe::router
