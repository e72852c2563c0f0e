#include "router/calls/message_calls.hpp"
#include "tests/router/calls/call_table_cast.hpp"

#include <chrono>
#include <memory>

#include <doctest/doctest.h>

namespace troupe::router::call_test {

namespace {

call_request message_request(bool idempotent = false) {
  auto result = request_of(idempotent);
  result.deadline = 10s;
  result.id = call_id{caller_id{uuid{2, 2}}, 1};
  result.from_outbox = true;
  result.message = std::make_shared<const message_delivery>();
  return result;
}

} // namespace

TEST_CASE("call_table: a message waits briefly for a provider, and long for its answer") {
  const auto providers = cast{1};
  auto calls = subject{{}, providers.table({})};
  calls.call(message_request());
  SUBCASE("none comes") {
    const auto why = calls.tick(calls_start + 10s).endings.at(0).result.error();
    CHECK(why == ec::unreachable);
    CHECK(detail_of(why) == attempt_detail::no_provider);
  }
  SUBCASE("one comes") {
    const auto sent = calls.routes_are(providers.all(), calls_start + 9s).sends.at(0);
    CHECK(sent.what.remaining == 5min);
    SUBCASE("and is silent") {
      CHECK(calls.tick(calls_start + 5min).endings.empty());
      const auto out = calls.tick(calls_start + 5min + 9s);
      CHECK(out.endings.at(0).result.error() == ec::deadline_exceeded);
    }
    SUBCASE("and leaves") {
      calls.routes_are(providers.table({}), calls_start + 9s);
      calls.answered(
        result_for(sent, outcome::not_executed, ec::stopping), calls_start + 10s);
      CHECK(
        calls.tick(calls_start + 20s).endings.at(0).result.error() == ec::unreachable);
    }
  }
}

// A method could pass the error on, and so seem to have no provider itself.
TEST_CASE("call_table: a plain call without a provider has no detail of a message") {
  const auto providers = cast{1};
  auto calls = subject{{}, providers.table({})};
  calls.call(request_of(false));
  const auto why = calls.tick(calls_start + 1min).endings.at(0).result.error();
  CHECK(why == ec::unreachable);
  CHECK(detail_of(why) == attempt_detail::none);
}

TEST_CASE("call_table: the node of a server reports a message's timeout first") {
  const auto providers = cast{1};
  auto server = providers.provider(0);
  server.is_server = true;
  auto calls = subject{{}, providers.table({server})};
  CHECK(calls.call(message_request()).sends.at(0).what.remaining == 5min);
  CHECK(calls.tick(calls_start + 5min).endings.empty());
  CHECK(calls.tick(calls_start + 5min + server_report_delay_max).endings.size() == 1);
}

TEST_CASE("call_table: a message does not go on to the next worker after a loss") {
  const auto providers = cast{3};
  for (const auto detail :
       {attempt_detail::none, attempt_detail::no_room, attempt_detail::worker_lost}) {
    auto calls = subject{{}, providers.all()};
    auto result = result_for(
      calls.call(message_request(true)).sends.at(0), outcome::not_executed,
      ec::unreachable);
    result.app_code = subject_of(with_detail(link_cut, detail));
    const auto out = calls.answered(result);
    if (detail == attempt_detail::none)
      CHECK(out.sends.size() == 1);
    else
      CHECK(detail_of(out.endings.at(0).result.error()) == detail);
  }
}

} // namespace troupe::router::call_test
