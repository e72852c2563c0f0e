#include "apps/front/comparison.hpp"

#include <doctest/doctest.h>

using namespace troupe::apps::front;
using lines = std::vector<std::string>;

TEST_CASE("front compare: a line of the log gives the bytes that the client has sent") {
  const auto x = request_in_line(
    R"(10.0.0.1 - ann [01/Jan/2026:00:00:00 +0000] "GET /\xE4\xB8\xAD?q=\x22a\x5C HTTP/2.0" 200 5 "-" "a \"b\"" "x")");
  REQUIRE(x);
  CHECK(x->method == "GET");
  CHECK(x->target == "/中?q=\"a\\");
  CHECK(x->referer.empty());
  CHECK(x->agent == "a \"b\"");
}

TEST_CASE("front compare: no line of a log can add a request or a field") {
  for (const auto* line :
       {"", R"(a - - [t] "" 400 0)", R"(a - - [t] "\x16\x03\x01" 400 0)",
        R"(a - - [t] "GET /a\x0D\x0AHost:b HTTP/1.1" 400 0)",
        R"(a - - [t] "GET /a b HTTP/1.1")", R"(a - - [t] "GET http://b/ HTTP/1.1" 200 0)",
        R"(a - - [t] "GET /a HTTP/1.1)"})
    CHECK(!request_in_line(line));
  const auto x = request_in_line(R"(a - - [t] "GET / HTTP/1.1" 200 0 "a\x0AX: 1" "b")");
  REQUIRE(x);
  CHECK(x->referer.empty());
}

TEST_CASE("front compare: a location is resolved against the request") {
  const auto resolved = [](std::string_view x) {
    return resolved_location(x, "http://a.test", "/b/c?q", 8080);
  };
  CHECK(resolved("/x") == "http://a.test/x");
  CHECK(resolved("http://A.test:8080/x") == "http://a.test/x");
  CHECK(resolved("https://a.test:8080/x") == "https://a.test:8080/x");
  CHECK(resolved("http://a.test:81/x") == "http://a.test:81/x");
  CHECK(resolved("//b.test/x") == "http://b.test/x");
  CHECK(resolved("../d?u=http://e") == "http://a.test/d?u=http://e");
  CHECK(resolved("?r") == "http://a.test/b/c?r");
  CHECK(resolved("/%e4%b8%ad%2f") == "http://a.test/中%2F");
}

TEST_CASE("front compare: each difference is listed, except what always differs") {
  const auto request = logged_request{"GET", "/"};
  auto rules = comparison_rules{"http://a.test", {"x-id"}};
  const auto theirs = seen_response{
    .status = 200,
    .fields
    = {{"date", "1"}, {"x-id", "1"}, {"x-a", "1"}, {"set-cookie", "s=1; Path=/a"}},
    .body_bytes = 1};
  auto ours = seen_response{
    .status = 200,
    .fields
    = {{"date", "2"}, {"x-id", "2"}, {"x-a", "1"}, {"set-cookie", "s=2; Path=/a"}},
    .body_bytes = 2};
  CHECK(differences_of(request, theirs, ours, rules).empty());
  rules.compares_bodies = true;
  ours.fields = {{"x-b", "\x1b"}, {"set-cookie", "s=2; Path=/"}};
  CHECK(
    differences_of(request, theirs, ours, rules)
    == lines{
      R"(set-cookie: nginx "s=(a value); Path=/a", troupe "s=(a value); Path=/")",
      R"(x-a: nginx "1", troupe none)", R"(x-b: nginx none, troupe "?")",
      "body: nginx 1 bytes with hash 00000000, troupe 2 bytes with hash 00000000"});
  ours.failure = "late";
  CHECK(
    differences_of(request, theirs, ours, rules)
    == lines{"status: nginx 200, troupe no response (late)"});
}

TEST_CASE("front compare: the fields of a file do not count for an error page") {
  auto theirs = seen_response{.status = 404};
  auto ours = seen_response{
    .status = 404, .fields = {{"accept-ranges", "bytes"}, {"last-modified", "1"}}};
  CHECK(differences_of({"GET", "/"}, theirs, ours, {"http://a.test"}).empty());
  theirs.status = ours.status = 200;
  CHECK(differences_of({"GET", "/"}, theirs, ours, {"http://a.test"}).size() == 2);
}

TEST_CASE("front compare: what the cache and the limits add does not count") {
  const auto bare = seen_response{.status = 503};
  const auto full = seen_response{
    .status = 503,
    .fields = {{"age", "1"}, {"cache-status", "troupe; hit"}, {"retry-after", "2"}}};
  CHECK(differences_of({"GET", "/"}, bare, full, {"http://a.test"}).empty());
  CHECK(differences_of({"GET", "/"}, full, bare, {"http://a.test"}).size() == 1);
}
