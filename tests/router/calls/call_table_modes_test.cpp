/// Calls that go to several providers, and calls whose failure does not matter.
#include "tests/router/calls/call_table_cast.hpp"

#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::call_test;
using namespace std::chrono_literals;

namespace {

subject caller_with(cluster_mode mode, std::size_t providers) {
  auto x = cast{providers};
  x.settings.mode = mode;
  return {{}, x.all()};
}

invocation_result reply_from(const call_table::send& x, std::string content) {
  auto result = result_for(x, outcome::answered);
  result.content = std::move(content);
  return result;
}

} // namespace

TEST_CASE("call_table: forking takes the first success and cancels the others") {
  auto calls = caller_with(cluster_mode::forking, 3);
  const auto out = calls.call(request_of(true));
  REQUIRE(out.sends.size() == 2);
  CHECK(out.sends[0].provider != out.sends[1].provider);
  CHECK(out.sends[0].what.id != out.sends[1].what.id);
  const auto end = calls.answered(result_for(out.sends[1], outcome::answered));
  REQUIRE(end.endings.size() == 1);
  CHECK(end.endings[0].number == calls.last);
  CHECK(end.endings[0].result->content == "answer");
  REQUIRE(end.withdrawals.size() == 1);
  CHECK(end.withdrawals[0].what.id == out.sends[0].what.id);
  CHECK(calls.table().size() == 0);
}

TEST_CASE("call_table: forking fails when all have failed") {
  auto calls = caller_with(cluster_mode::forking, 2);
  const auto out = calls.call(request_of(true));
  REQUIRE(out.sends.size() == 2);
  CHECK(calls.answered(result_for(out.sends[0], outcome::failed)).endings.empty());
  const auto end = calls.answered(result_for(out.sends[1], outcome::failed));
  REQUIRE(end.endings.size() == 1);
  CHECK(end.endings[0].result.error() == ec::internal);
}

TEST_CASE("call_table: forking executes what is not idempotent only once") {
  auto calls = caller_with(cluster_mode::forking, 2);
  CHECK(calls.call(request_of(false)).sends.size() == 1);
}

TEST_CASE("call_table: no mode turns a failed listing into an empty one") {
  for (const auto mode : {cluster_mode::failsafe, cluster_mode::failback}) {
    auto x = cast{0};
    x.settings.mode = mode;
    auto calls = subject{{}, x.all()};
    auto request = request_of(true);
    request.method = "troupe.keys";
    request.deadline = 0s;
    CHECK(calls.call(request).endings.empty());
    const auto out = calls.tick(calls_start);
    REQUIRE(out.endings.size() == 1);
    REQUIRE_FALSE(out.endings[0].result);
    CHECK(out.endings[0].result.error() == ec::unreachable);
  }
}

TEST_CASE("call_table: a broadcast reaches all, and one error is an error") {
  auto calls = caller_with(cluster_mode::broadcast, 3);
  for (const auto one_fails : {false, true}) {
    const auto out = calls.call(request_of(false));
    REQUIRE(out.sends.size() == 3);
    CHECK(calls.answered(result_for(out.sends[0], outcome::answered)).endings.empty());
    const auto second = one_fails ? outcome::failed : outcome::answered;
    CHECK(calls.answered(result_for(out.sends[1], second)).endings.empty());
    const auto end = calls.answered(result_for(out.sends[2], outcome::answered));
    REQUIRE(end.endings.size() == 1);
    CHECK(end.withdrawals.empty());
    if (one_fails)
      CHECK(sentence_of(end.endings[0].result.error()) == "n2: why");
    else
      CHECK(end.endings[0].result->attempts == 3);
  }
}

TEST_CASE(
  "call_table: a broadcast reaches others when the preferred ones take no calls") {
  auto x = cast{2};
  x.settings.mode = cluster_mode::broadcast;
  auto info = route_info{
    .service = "demo",
    .providers = {x.provider(0, 0), x.provider(1)}, // The first one is drained.
    .rules = {{.name = "near", .what = *parse_condition("=> node=n1")}},
    .settings = {x.settings, {}},
    .retries = std::make_shared<retry_budget>(retry_budget_config{})};
  for (auto& each : info.providers)
    each.who.node = each.name;
  auto calls = subject{{}, std::make_shared<const choice_table>(std::move(info))};
  const auto out = calls.call(request_of(true));
  REQUIRE(out.sends.size() == 1);
  CHECK(out.sends[0].provider == 1);
}

TEST_CASE("call_table: mergeable joins the replies") {
  auto calls = caller_with(cluster_mode::mergeable, 2);
  const auto out = calls.call(request_of(true));
  REQUIRE(out.sends.size() == 2);
  CHECK(calls.answered(reply_from(out.sends[1], "b")).endings.empty());
  const auto end = calls.answered(reply_from(out.sends[0], "a"));
  REQUIRE(end.endings.size() == 1);
  CHECK(end.endings[0].result->content == "ba");
}

TEST_CASE("call_table: a call to several providers ends as a whole") {
  for (const auto mode : {cluster_mode::forking, cluster_mode::broadcast}) {
    CAPTURE(mode);
    auto calls = caller_with(mode, 2);
    auto out = calls.call(request_of(true));
    auto end = calls.cancel(calls.last);
    CHECK(end.withdrawals.size() == 2);
    REQUIRE(end.endings.size() == 1);
    CHECK(end.endings[0].result.error() == ec::cancelled);
    out = calls.call(request_of(true));
    end = calls.tick(calls_start + 1s);
    CHECK(end.withdrawals.size() == 2);
    REQUIRE(end.endings.size() == 1);
    CHECK(end.endings[0].result.error() == ec::deadline_exceeded);
    CHECK(calls.table().size() == 0);
  }
}

TEST_CASE("call_table: failsafe replies with nothing instead of failing") {
  auto calls = caller_with(cluster_mode::failsafe, 1);
  const auto out = calls.call(request_of(true));
  const auto end
    = calls.answered(result_for(out.sends.at(0), outcome::not_executed, ec::busy));
  REQUIRE(end.endings.size() == 1);
  REQUIRE(end.endings[0].result);
  CHECK(end.endings[0].result->content.empty());
  CHECK(end.endings[0].hidden == ec::busy);

  const auto wrong = calls.call(request_of(true));
  const auto told = calls.answered(
    result_for(wrong.sends.at(0), outcome::failed, ec::invalid_argument));
  CHECK(told.endings.at(0).result.error() == ec::invalid_argument);
}

TEST_CASE("call_table: failback stores a call that has failed, and says so") {
  auto calls = caller_with(cluster_mode::failback, 2);
  const auto out = calls.call(request_of(false));
  REQUIRE(out.sends.size() == 1);
  CHECK(out.sends[0].what.keyed); // The provider must recognise it later.
  auto failed = call_table::output{};
  SUBCASE("when its provider refuses it") {
    failed = calls.answered(result_for(out.sends[0], outcome::not_executed, ec::busy));
  }
  SUBCASE("when nobody answers") { failed = calls.tick(calls_start + 1s); }
  CHECK(failed.endings.empty());
  REQUIRE(failed.stores.size() == 1);
  CHECK(failed.stores[0].id == out.sends[0].what.id);
  CHECK(failed.stores[0].content == "body");
  const auto end = calls.answered(
    {.id = failed.stores[0].id, .attempt = 0, .outcome = outcome::stored});
  REQUIRE(end.endings.size() == 1);
  REQUIRE(end.endings[0].result);
  CHECK(end.endings[0].result->stored);
  CHECK(end.endings[0].hidden);
}

TEST_CASE("call_table: failback reports what cannot be stored") {
  auto calls = caller_with(cluster_mode::failback, 1);
  const auto out = calls.call(request_of(true));
  const auto failed
    = calls.answered(result_for(out.sends.at(0), outcome::not_executed, ec::busy));
  auto end = call_table::output{};
  auto expected_code = ec::busy;
  SUBCASE("by the shard") {
    const auto late = calls.answered(result_for(out.sends[0], outcome::failed));
    CHECK(late.endings.empty()); // Only the shard can say so.
    auto refusal = result_for(out.sends[0], outcome::failed, ec::unreachable);
    refusal.attempt = 0;
    end = calls.answered(std::move(refusal));
  }
  SUBCASE("because it is too large") {
    auto refusal = result_for(out.sends[0], outcome::failed, ec::too_large);
    refusal.attempt = 0;
    end = calls.answered(std::move(refusal));
  }
  SUBCASE("in time, so it may still run") {
    end = calls.tick(calls_start + 1s);
    expected_code = ec::deadline_exceeded;
  }
  REQUIRE(end.endings.size() == 1);
  const auto& why = end.endings[0].result.error();
  CHECK(why == expected_code);
  CHECK(sentence_of(why).find("could not be stored") != std::string::npos);
}

TEST_CASE("call_table: failback does not store errors of the app, and repeated calls") {
  auto calls = caller_with(cluster_mode::failback, 1);
  auto request = request_of(false);
  auto code = ec::app_failed;
  SUBCASE("errors of the app") {}
  SUBCASE("calls that somebody else repeats") {
    request.id = call_id{caller_id{uuid{7, 7}}, 1};
    code = ec::internal;
  }
  const auto out = calls.call(request);
  const auto end = calls.answered(result_for(out.sends.at(0), outcome::failed, code));
  CHECK(end.stores.empty());
  CHECK(end.endings.at(0).result.error() == code);
}

TEST_CASE("call_table: a function of the app says what follows on a failure") {
  add_cluster_mode("patient", [](const failed_attempt& x) {
    return x.why == ec::busy       ? next_step::retry
           : x.why == ec::stopping ? next_step::reply_empty
                                   : next_step::fail;
  });
  auto x = cast{2};
  x.settings.mode = cluster_mode::of_app;
  x.settings.app_mode = "patient";
  auto calls = subject{{}, x.all()};
  auto out = calls.call(request_of(true));
  for (auto i = 0; i < 5; ++i) { // More often than `retry_count`.
    REQUIRE(out.sends.size() == 1);
    out = calls.answered(result_for(out.sends[0], outcome::not_executed, ec::busy));
  }
  REQUIRE(out.sends.size() == 1);
  SUBCASE("an empty reply") {
    out = calls.answered(result_for(out.sends[0], outcome::not_executed, ec::stopping));
    REQUIRE(out.endings.at(0).result);
    CHECK(out.endings[0].result->content.empty());
  }
  SUBCASE("the error") {
    out = calls.answered(result_for(out.sends[0], outcome::failed, ec::internal));
    CHECK(out.endings.at(0).result.error() == ec::internal);
  }
}

TEST_CASE("call_table: the outbox does not use up the calls of its node") {
  auto metrics = metrics_registry{};
  const auto x = cast{1};
  auto settings = call_settings{};
  settings.caller_calls_max = 1;
  auto calls = subject{
    {},
    std::make_shared<const choice_table>(route_info{
      .service = "demo",
      .providers = {x.provider(0)},
      .settings = {settings, {}},
      .statistics
      = {{"M", std::make_shared<call_statistics>(metrics, call_party::caller, "demo", "M")}},
      .retries = std::make_shared<retry_budget>(retry_budget_config{})})};
  auto stored = request_of(true);
  stored.from_outbox = true;
  CHECK(calls.call(stored).sends.size() == 1);
  CHECK(calls.call(stored).sends.size() == 1);
  CHECK(calls.call(request_of(true)).sends.size() == 1);
  CHECK(calls.call(request_of(true)).endings.at(0).result.error() == ec::caller_limit);
}

TEST_CASE("call_table: rules use the routable fields of requests") {
  const auto x = cast{2};
  auto info = route_info{
    .service = "demo",
    .providers = {x.provider(0), x.provider(1)},
    .rules = {{.name = "vip", .what = *parse_condition("request.user=ann => node=n2")}},
    .routable = {{"M", "user", 1, registry::field_kind::text}},
    .retries = std::make_shared<retry_budget>(retry_budget_config{})};
  for (auto& each : info.providers)
    each.who.node = each.name;
  auto calls = subject{{}, std::make_shared<const choice_table>(std::move(info))};
  auto request = request_of(true);
  request.content = "\x0a\x03"
                    "ann";
  for (auto i = 0; i < 20; ++i)
    CHECK(calls.call(request).sends.at(0).provider == 1);
  auto places = std::set<std::size_t>{};
  request.content.clear();
  for (auto i = 0; i < 50; ++i)
    places.insert(calls.call(request).sends.at(0).provider);
  CHECK(places.size() == 2);
}

TEST_CASE("call_table: new settings apply to the calls after them") {
  auto x = cast{1};
  auto calls = subject{{}, x.all()};
  x.settings.deadline = 300ms;
  CHECK(calls.routes_are(x.all()).sends.empty());
  CHECK(calls.call(request_of(true)).sends.at(0).what.remaining == 300ms);
}

TEST_CASE("call_table: the settings apply to calls that waited for them") {
  auto x = cast{1};
  x.settings.deadline = 300ms;
  auto calls = subject{call_config{}};
  CHECK(calls.call(request_of(true)).sends.empty());
  const auto out = calls.routes_are(x.all(), calls_start + 100ms);
  CHECK(out.sends.at(0).what.remaining == 200ms);
}
