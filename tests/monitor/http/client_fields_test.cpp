#include "monitor/http/client_fields.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

/// The key in a request with these fields.
std::string key_of(const std::string& method, const std::string& fields) {
  const auto text = method + " /api HTTP/1.1\r\nHost: a\r\n" + fields + "\r\n";
  auto head = router::request_head{};
  REQUIRE(
    router::parse_request(text, {}, head).is == router::head_result::state::complete);
  return std::string{key_in(head)};
}

} // namespace

TEST_CASE("client_fields: only some hosts are surely the client's own machine") {
  for (const auto* host :
       {"localhost", "localhost:7601", "127.0.0.1", "127.1.2.3:80", "[::1]",
        "[::1]:80"}) {
    CAPTURE(host);
    CHECK(is_own_machine(host));
  }
  for (const auto* host :
       {"", "evil.example", "localhost.evil.example", "127.0.0.1.evil.example:80",
        "10.0.0.1:80", "[::2]", "::1"}) {
    CAPTURE(host);
    CHECK_FALSE(is_own_machine(host));
  }
}

TEST_CASE("client_fields: the cookie counts only if no other page can have sent it") {
  const auto cookie = std::string{"Cookie: a=b; troupe-key=k1\r\n"};
  CHECK(key_of("GET", cookie) == "k1");
  CHECK(key_of("POST", cookie).empty());
  CHECK(key_of("POST", cookie + "X-Troupe: ann\r\n") == "k1");
  CHECK(key_of("POST", cookie + "Authorization: Bearer k2\r\n") == "k2");
  CHECK(key_of("GET", "Authorization: Basic k2\r\n").empty());
}

} // namespace troupe::monitor
