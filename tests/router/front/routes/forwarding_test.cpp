#include "router/front/routes/forwarding.hpp"
#include "router/http/response.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

std::string forwarded(
  std::string_view request, const std::vector<field_rule>& rules = {},
  bool trusted = false) {
  auto head = request_head{};
  REQUIRE(parse_request(request, {}, head).is == head_result::state::complete);
  auto result = std::string{};
  append_request(
    head, head.target, {"10.0.0.7", trusted}, rules, result,
    {allowed_upgrades(head.upgrade, {"websocket"})});
  return result;
}

std::string answered(std::string_view response) {
  auto head = response_head{};
  REQUIRE(parse_response(response, {}, "GET", head).is == head_result::state::complete);
  auto result = std::string{};
  append_status_line(head.status, result, head.reason);
  append_response_fields(head, result);
  return result;
}

constexpr auto forwarded_fields
  = "X-Forwarded-For: 10.0.0.7\r\nX-Forwarded-Proto: http\r\nX-Forwarded-Host: a\r\n"
    "X-Real-IP: 10.0.0.7\r\n";

TEST_CASE("front forwarding: fields of one connection are dropped, others are kept") {
  CHECK(
    forwarded(
      "GET /x?y HTTP/1.0\r\nHost: a\r\nAccept: */*\r\nConnection: close, X-Secret\r\n"
      "Keep-Alive: timeout=5\r\nx-secret: 1\r\nCookie: b=c\r\nTE: trailers\r\n"
      "Expect: 100-continue\r\nUpgrade: h2c\r\nX-Last: d\r\n\r\n")
    == "GET /x?y HTTP/1.1\r\nHost: a\r\nAccept: */*\r\nCookie: b=c\r\nX-Last: d\r\n"
         + std::string{forwarded_fields} + "\r\n");
}

TEST_CASE("front forwarding: the length of a body stays as the client has told it") {
  const auto begin = std::string{"POST / HTTP/1.1\r\nHost: a\r\n"};
  CHECK(
    forwarded(begin + "Content-Length: 4\r\nConnection: Content-Length\r\n\r\n")
    == begin + "Content-Length: 4\r\n" + forwarded_fields + "\r\n");
  CHECK(
    forwarded(begin + "Transfer-Encoding: chunked\r\n\r\n")
    == begin + forwarded_fields + "Transfer-Encoding: chunked\r\n\r\n");
}

TEST_CASE("front forwarding: an upgrade is passed on") {
  CHECK(
    forwarded(
      "GET / HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n")
    == "GET / HTTP/1.1\r\nHost: a\r\n" + std::string{forwarded_fields}
         + "Connection: upgrade\r\nUpgrade: websocket\r\n\r\n");
}

TEST_CASE("front forwarding: HTTP/2 does not get a tunnel past the routes") {
  CHECK(
    forwarded("GET / HTTP/1.1\r\nHost: a\r\nUpgrade: h2c\r\nConnection: Upgrade\r\n\r\n")
    == "GET / HTTP/1.1\r\nHost: a\r\n" + std::string{forwarded_fields} + "\r\n");
}

TEST_CASE("front forwarding: only a trusted client speaks for others") {
  const auto request = "GET / HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: 1.2.3.4\r\n"
                       "X-Forwarded-For: 5.6.7.8\r\n"
                       "X-Forwarded-Proto: https\r\nX-Forwarded-Host: b\r\n\r\n";
  CHECK(
    forwarded(request)
    == "GET / HTTP/1.1\r\nHost: a\r\n" + std::string{forwarded_fields} + "\r\n");
  CHECK(
    forwarded(request, {}, true)
    == "GET / HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: 1.2.3.4, 5.6.7.8, 10.0.0.7\r\n"
       "X-Forwarded-Proto: https\r\nX-Forwarded-Host: b\r\nX-Real-IP: 10.0.0.7\r\n\r\n");
}

TEST_CASE("front forwarding: no field lets a client choose its address or path") {
  const auto others = std::string{
    "Forwarded: for=1.2.3.4\r\nX_Forwarded_For: 1.2.3.4\r\nx-forwarded_Port: 1\r\n"
    "X_Real_IP: 1.2.3.4\r\nClient-IP: 1.2.3.4\r\nTrue-Client-IP: 1.2.3.4\r\n"
    "X-Original-URL: /admin\r\nX-Rewrite-URL: /admin\r\nProxy: http://evil\r\n"};
  const auto request = "GET / HTTP/1.1\r\nHost: a\r\n" + others + "\r\n";
  CHECK(
    forwarded(request)
    == "GET / HTTP/1.1\r\nHost: a\r\n" + std::string{forwarded_fields} + "\r\n");
  // A proxy knows the client, but it passes on what it does not know.
  CHECK(
    forwarded(request, {}, true)
      .starts_with(
        "GET / HTTP/1.1\r\nHost: a\r\nForwarded: for=1.2.3.4\r\nClient-IP: 1.2.3.4\r\n"
        "True-Client-IP: 1.2.3.4\r\nX-Forwarded-For: "));
}

TEST_CASE("front forwarding: a trace is passed on, or begins here") {
  const auto with_trace = [](std::string_view new_trace) {
    auto head = request_head{};
    REQUIRE(
      parse_request(
        "GET / HTTP/1.1\r\nHost: a\r\nTraceparent: theirs\r\nTracestate: x=y\r\n\r\n", {},
        head)
        .is
      == head_result::state::complete);
    auto result = std::string{};
    append_request(
      head, "/", {.address = "10.0.0.7", .new_trace = new_trace}, {}, result);
    return result;
  };
  CHECK(
    with_trace("")
    == "GET / HTTP/1.1\r\nHost: a\r\nTraceparent: theirs\r\nTracestate: x=y\r\n"
         + std::string{forwarded_fields} + "\r\n");
  CHECK(
    with_trace("ours")
    == "GET / HTTP/1.1\r\nHost: a\r\n" + std::string{forwarded_fields}
         + "traceparent: ours\r\n\r\n");
}

TEST_CASE("front forwarding: rules set and remove fields") {
  const auto rules = std::vector<field_rule>{{"host", "b"}, {"x-a", ""}, {"x-b", "new"}};
  CHECK(
    forwarded(
      "GET / HTTP/1.1\r\nHost: a\r\nX-A: 1\r\nX_A: 1\r\nX-B: 2\r\nX-C: 3\r\n\r\n", rules)
    == "GET / HTTP/1.1\r\nX-C: 3\r\nhost: b\r\nx-b: new\r\n"
         + std::string{forwarded_fields} + "\r\n");
  CHECK(
    forwarded(
      "GET / HTTP/1.1\r\nHost: a\r\n\r\n",
      {{"x-real-ip", ""}, {"x-forwarded-for", "0.0.0.0"}})
    == "GET / HTTP/1.1\r\nHost: a\r\nx-forwarded-for: 0.0.0.0\r\n"
       "X-Forwarded-Proto: http\r\nX-Forwarded-Host: a\r\n\r\n");
}

TEST_CASE("front forwarding: the login of the console stays here") {
  const auto begin = std::string{"GET / HTTP/1.1\r\nHost: a\r\n"};
  CHECK(
    forwarded(begin + "Cookie: a=b; troupe-key=secret; c=d\r\nAccept: x\r\n\r\n")
    == begin + "Accept: x\r\nCookie: a=b; c=d\r\n" + forwarded_fields + "\r\n");
  CHECK(
    forwarded(begin + "cookie: troupe-key=secret\r\n\r\n")
    == begin + forwarded_fields + "\r\n");
  CHECK(
    forwarded(begin + "Cookie: a=b;troupe-key=secret\r\n\r\n", {{"cookie", "c=d"}})
    == begin + "cookie: c=d\r\n" + forwarded_fields + "\r\n");
}

TEST_CASE("front forwarding: a response says HTTP/1.1 and keeps its own length") {
  CHECK(
    answered(
      "HTTP/1.0 404 Not Here\r\nServer: x\r\nConnection: close\r\nContent-Length: 4"
      "\r\n\r\n")
    == "HTTP/1.1 404 Not Here\r\nServer: x\r\nContent-Length: 4\r\n");
  CHECK(
    answered("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nTrailer: X\r\n\r\n")
    == "HTTP/1.1 200 OK\r\n");
}

TEST_CASE("front forwarding: what we send is read as what we have read") {
  for (const auto* request :
       {"GET http://b:1/x HTTP/1.1\r\nHost: a\r\n\r\n",
        "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\nConnection: host\r\n\r\n",
        "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nConnection: "
        "transfer-encoding\r\n\r\n"}) {
    CAPTURE(request);
    auto before = request_head{};
    auto after = request_head{};
    REQUIRE(parse_request(request, {}, before).is == head_result::state::complete);
    const auto sent = forwarded(request);
    REQUIRE(parse_request(sent, {}, after).is == head_result::state::complete);
    CHECK(after.target == before.target);
    CHECK(after.host == before.host);
    CHECK(after.body == before.body);
    CHECK(after.body_bytes == before.body_bytes);
  }
}

TEST_CASE("front forwarding: a chunk has its size in hexadecimal digits") {
  auto result = std::string{};
  append_chunk(std::string(26, 'x'), result);
  CHECK(result == "1a\r\n" + std::string(26, 'x') + "\r\n");
}

TEST_CASE("front forwarding: no list and no route allows HTTP in a tunnel") {
  CHECK(allowed_upgrades("tcp", {"websocket"}).empty());
  CHECK(allowed_upgrades("websocket", {}).empty());
  CHECK(allowed_upgrades("tcp, SPDY/3.1", {"spdy/3.1"}) == "SPDY/3.1");
  CHECK(allowed_upgrades("a,H2C, b", {"*"}) == "a, b");
  for (const auto* x :
       {"h2c", "h2c-14", "h2", "x h2", "x/h2c", "HTTP/2.0", "TLS/1.2", ","})
    CHECK(allowed_upgrades(x, {"*", x}).empty());
}

TEST_CASE("front forwarding: some schemes bind a login to the connection") {
  CHECK(binds_login("authorization", "ntlm abc"));
  CHECK(binds_login("Proxy-Authorization", "Negotiate abc"));
  CHECK(binds_login("WWW-Authenticate", "Basic realm=\"a\",\tNegotiate"));
  CHECK_FALSE(binds_login("Authorization", "Bearer NTLM"));
  CHECK_FALSE(binds_login("Cookie", "NTLM"));
}

} // namespace
} // namespace troupe::router
