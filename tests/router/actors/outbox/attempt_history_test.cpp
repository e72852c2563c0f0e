#include "router/actors/outbox/attempt_history.hpp"
#include "router/actors/outbox/receipts.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/message_calls.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

using namespace std::chrono_literals;

struct tried_message {
  message_fate attempt(const error& why, duration took = {}) {
    history.note(what, why);
    return history.judge(what, {why, took, 1s, terms}, config);
  }

  /// Returns the number of the attempt after which it is not retried, or 0.
  int last_attempt(const error& why, duration took = {}) {
    for (auto i = 1; i <= 1'000; ++i)
      if (fate = attempt(why, took); fate != message_fate::retry)
        return i;
    return 0;
  }

  const error thrown = fail(ec::internal, "HTTP 503");
  const error timed_out = fail(ec::deadline_exceeded, "no answer");
  const error lost = with_detail(fail(ec::link_lost, ""), attempt_detail::worker_lost);
  const error blamed = with_detail(lost, attempt_detail::worker_lost_alone);

  outbox_config config;
  outgoing_message what{.service = "shop.Bank", .method = "Charge"};
  std::optional<message_terms> terms = message_terms{.deadline = 9s};
  attempt_history history;
  message_fate fate{};
};

} // namespace

TEST_CASE_FIXTURE(tried_message, "attempt_history: exceptions give up after their time") {
  SUBCASE("by default") { CHECK(last_attempt(thrown) == 181); }
  SUBCASE("of the method") {
    terms->give_up_after = 10s;
    CHECK(last_attempt(thrown) == 11);
  }
  SUBCASE("of slow attempts") { CHECK(last_attempt(thrown, 90s) == 3); }
  SUBCASE("of the method, also when its provider has just left") {
    terms->give_up_after = 500s;
    attempt(thrown);
    terms.reset();
    CHECK(last_attempt(thrown) == 500);
  }
  CHECK(fate == message_fate::give_up);
}

TEST_CASE_FIXTURE(
  tried_message, "attempt_history: no pause outlasts the time to give up") {
  terms->give_up_after = 1'300ms;
  const auto pause_after = [this](const error& why) {
    REQUIRE(attempt(why) == message_fate::retry);
    return history.pause();
  };
  what.tag = "wake"; // It is retried also after that time.
  CHECK(pause_after(thrown) == 1s);
  CHECK(pause_after(fail(ec::busy, "")) == 1s);
  CHECK(pause_after(thrown) == 300ms);
  CHECK(pause_after(thrown) == 1s);
}

TEST_CASE_FIXTURE(tried_message, "attempt_history: a filter cannot settle a doubt") {
  what.parks_if_unknown = true;
  const auto refused = fail(ec::app_failed, "the token has expired", "expired");
  const auto filtered = with_metadata(refused, std::string{filtered_mark});
  SUBCASE("there is none") { CHECK(attempt(filtered) == message_fate::give_up); }
  attempt(timed_out);
  SUBCASE("there is one") { CHECK(attempt(filtered) == message_fate::park); }
  SUBCASE("the method can") { CHECK(attempt(refused) == message_fate::give_up); }
}

TEST_CASE_FIXTURE(
  tried_message, "attempt_history: a reply that is not sent is no refusal") {
  what.on_reply = follow_up{};
  CHECK(attempt(fail(ec::app_failed, "", "resource_exhausted")) == message_fate::retry);
  CHECK(history.may_have_run());
}

TEST_CASE_FIXTURE(
  tried_message, "attempt_history: timeouts give up only if a plain method says so") {
  SUBCASE("it does not") { CHECK(last_attempt(timed_out, 9s) == 0); }
  terms->give_up_after = 25s;
  SUBCASE("it does") { CHECK(last_attempt(timed_out, 1min) == 3); }
  SUBCASE("it is an entity") {
    terms->is_for_entity = true;
    CHECK(last_attempt(timed_out, 9s) == 0);
  }
  CHECK(history.keeps_timing_out());
}

TEST_CASE_FIXTURE(tried_message, "attempt_history: to be down or busy never counts") {
  terms->give_up_after = 1s;
  for (const auto& why :
       {fail(ec::unreachable, ""), fail(ec::busy, ""), fail(ec::link_lost, ""), lost,
        with_detail(timed_out, attempt_detail::not_run)})
    CHECK(last_attempt(why, 10s) == 0);
  CHECK_FALSE(history.keeps_timing_out());
  CHECK(attempt(thrown, 10s) == message_fate::retry);
}

TEST_CASE("attempt_history: an error says whether the method may have run") {
  const auto base = tried_message{};
  const auto forbidden = fail(ec::unauthorized, "");
  for (const auto& each : std::vector<std::pair<error, bool>>{
         {base.thrown, true},
         {base.timed_out, true},
         {base.lost, true},
         {fail(ec::link_lost, ""), true},
         {with_metadata(fail(ec::busy, ""), std::string{executed_mark}), true},
         {forbidden, true},
         {with_detail(forbidden, attempt_detail::not_run), false},
         {fail(ec::unreachable, ""), false},
         {fail(ec::busy, ""), false},
         {fail(ec::not_found, "shop.Bank has no method 'Charge'"), false},
         {fail(ec::app_failed, "", "worker lost"), false}}) {
    auto x = tried_message{};
    x.attempt(each.first);
    x.attempt(fail(ec::unreachable, ""));
    CHECK_MESSAGE(x.history.may_have_run() == each.second, render(each.first));
  }
}

TEST_CASE_FIXTURE(
  tried_message, "attempt_history: an unknown outcome is parked if asked") {
  what.parks_if_unknown = true;
  config.missing_max = 2s;
  const auto missing = fail(ec::not_found, "shop.Bank has no method 'Charge'");
  SUBCASE("exceptions") {
    last_attempt(thrown);
    CHECK(fate == message_fate::park);
  }
  SUBCASE("a refusal is the receiver's word") {
    attempt(timed_out);
    CHECK(attempt(fail(ec::app_failed, "", "declined")) == message_fate::give_up);
  }
  SUBCASE("it has never run") {
    last_attempt(missing);
    CHECK(fate == message_fate::give_up);
  }
  SUBCASE("an earlier master may have tried it") {
    history = attempt_history{true};
    last_attempt(missing);
    CHECK(fate == message_fate::park);
  }
}

TEST_CASE_FIXTURE(tried_message, "attempt_history: two losses alone park a message") {
  attempt(lost);
  CHECK(attempt(blamed) == message_fate::retry);
  attempt(fail(ec::unreachable, "no provider"));
  CHECK(history.losses() == 2);
  SUBCASE("in a row") { CHECK(attempt(blamed) == message_fate::park); }
  SUBCASE("not if the method has ended between them") {
    attempt(thrown);
    CHECK(attempt(blamed) == message_fate::retry);
  }
}

TEST_CASE_FIXTURE(tried_message, "attempt_history: a tagged message is never given up") {
  what.tag = "wake";
  what.to_entity = "17";
  for (const auto& why :
       {thrown, fail(ec::app_failed, "", "no"), fail(ec::unauthorized, "")})
    CHECK(last_attempt(why, 1min) == 0);
  CHECK(last_attempt(blamed) == 2);
  const auto gone = fail(ec::invalid_argument, "17" + std::string{late_attempt_text});
  CHECK(attempt(gone) == message_fate::give_up);
}

} // namespace troupe::router::test
