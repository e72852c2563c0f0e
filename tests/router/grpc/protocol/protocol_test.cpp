#include "router/calls/call_errors.hpp"
#include "router/grpc/protocol/framing.hpp"
#include "router/grpc/protocol/metadata.hpp"
#include "router/http/gzip.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::grpc;

namespace {

using namespace std::chrono_literals;

TEST_CASE("grpc_message_reader: a body may be cut anywhere") {
  auto body = std::string{};
  append_grpc_message("one", body);
  append_grpc_message(to_gzip("t") + to_gzip("wo"), body, compressed_flag);
  append_grpc_message("", body);
  for (auto cut = std::size_t{0}; cut < body.size(); ++cut) {
    auto reader = message_reader{100, true};
    auto found = std::vector<std::string>{};
    for (auto part :
         {std::string_view{body}.substr(0, cut), std::string_view{body}.substr(cut)})
      while (const auto x = *reader.next(part))
        found.push_back(*x);
    CHECK(found == std::vector<std::string>{"one", "two", ""});
    CHECK(reader.held_bytes() == 0);
  }
}

TEST_CASE("from_gzip: the limit is exact, and damage is noticed") {
  const auto packed = to_gzip(std::string(1'000, 'x'));
  CHECK(from_gzip(packed, 1'000)->size() == 1'000);
  CHECK(code_of(from_gzip(packed, 999).error()) == ec::too_large);
  CHECK(
    code_of(from_gzip(packed.substr(0, packed.size() - 1), 1'000).error())
    == ec::malformed);
  CHECK(code_of(from_gzip(packed + "x", 1'000).error()) == ec::malformed);
}

TEST_CASE("grpc-timeout: it has a unit, and never overflows") {
  CHECK(parse_grpc_timeout("2M") == duration{2min});
  CHECK(parse_grpc_timeout("7u") == duration{7us});
  CHECK(parse_grpc_timeout("99999999H") == duration{24h * 365});
  for (const auto* wrong : {"", "m", "5", "-5m", "5s", "1.5S"})
    CHECK_FALSE(parse_grpc_timeout(wrong));
  CHECK(timeout_text(1'001us) == "2m");
  CHECK(timeout_text(duration::max()) == "31536000S");
}

TEST_CASE("grpc_status: only a call that was not executed is unavailable") {
  for (auto i = 1; i <= static_cast<int>(last_ec); ++i) {
    const auto why = fail(static_cast<ec>(i), "");
    CHECK(
      (grpc_status_of(why).code == grpc_code::unavailable)
      == (says_not_executed(why) || why == ec::caller_limit));
  }
}

TEST_CASE("grpc_ending: a server can set each cookie but that of the console") {
  auto x = grpc::ending{};
  for (const auto* value :
       {"troupe-key=a", " troupe-key =a", "=troupe-key=a", "troupe-keys=a"})
    x.take("set-cookie", value, false);
  CHECK(x.head == "set-cookie: troupe-keys=a\r\n");
}

TEST_CASE("grpc_ending: the status and the fields of a server pass unchanged") {
  for (auto code = 1; code <= 16; ++code) {
    auto sent = grpc::ending{};
    sent.take("a", "1", false);
    sent.take("content-length", "7", false);
    sent.take("b", "2\r\nc: 3", true);
    sent.take("d", "4", true);
    sent.take("grpc-status", std::to_string(code), true);
    sent.take("grpc-message", "%20%C3%BC%FF%4", true);
    const auto why = with_metadata(error_of(sent.status), sent.encode());
    CHECK_FALSE(says_not_executed(why));
    const auto got = ending_of(why);
    CHECK(got.status == grpc::status{static_cast<grpc_code>(code), " ü?%4"});
    CHECK(got.head == "a: 1\r\n");
    CHECK(got.trailers == "d: 4\r\n");
  }
}

} // namespace

} // namespace troupe::router
