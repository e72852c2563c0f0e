#include "tests/router/calls/call_table_cast.hpp"

#include <map>
#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::call_test;
using namespace std::chrono_literals;

TEST_CASE("call_table: a call waits for another provider while its own restarts") {
  const auto x = cast{2};
  auto calls = subject{{}, x.table({x.provider(0)})};
  CHECK(calls.call(request_of(true)).sends.size() == 1);
  CHECK(calls.routes_are(x.table({})).endings.empty());
  CHECK(calls.lost(*x.loads[0], link_cut).endings.empty());
  CHECK(calls.lost(*x.loads[0], link_cut).endings.empty());
  const auto again = calls.routes_are(x.table({x.provider(1)}), calls_start + 1ms);
  REQUIRE(again.sends.size() == 1);
  CHECK(again.sends[0].what.attempt == 2);
}

TEST_CASE("call_table: what was not executed goes to another provider, also when it is "
          "not idempotent") {
  auto calls = subject{{}, cast{2}.all()};
  const auto first = calls.call(request_of(false));
  const auto second = calls.answered(
    result_for(first.sends.at(0), outcome::not_executed, ec::busy), calls_start + 1ms);
  REQUIRE(second.sends.size() == 1);
  CHECK(second.sends[0].provider != first.sends[0].provider);
  CHECK(second.sends[0].what.id == first.sends[0].what.id);
  CHECK(second.sends[0].what.attempt == 2);
  CHECK(second.sends[0].what.remaining == 999ms);
}

TEST_CASE("call_table: a lost provider fails over idempotent calls alone") {
  for (auto idempotent : {true, false}) {
    CAPTURE(idempotent);
    const auto x = cast{2};
    auto calls = subject{{}, x.all()};
    const auto first = calls.call(request_of(idempotent));
    const auto second = calls.lost(*x.loads[first.sends.at(0).provider], link_cut);
    CHECK(second.sends.size() == (idempotent ? 1 : 0));
    CHECK(second.endings.size() == (idempotent ? 0 : 1));
    if (!idempotent)
      CHECK(second.endings[0].result.error() == ec::link_lost);
  }
}

TEST_CASE(
  "call_table: calls of an entity go where its state is, and are always repeated") {
  const auto x = cast{5};
  auto info = route_info{
    .service = "demo",
    .entity_field = 1,
    .retries = std::make_shared<retry_budget>(retry_budget_config{})};
  for (auto i = std::size_t{0}; i < 5; ++i)
    info.providers.push_back(x.provider(i));
  auto calls = subject{{}, std::make_shared<const choice_table>(std::move(info))};
  auto request = request_of(false);
  request.content = "\x0a\x01x"; // Field 1 is "x".
  const auto place = calls.call(request).sends.at(0).provider;
  for (auto i = 0; i < 20; ++i)
    CHECK(calls.call(request).sends.at(0).provider == place);

  calls.find_entities_with([](std::string_view key, std::size_t provider_count) {
    CHECK(key == "x");
    CHECK(provider_count == 5);
    return std::string{"n4"};
  });
  CHECK(calls.call(request).sends.at(0).provider == 3);
  CHECK(calls.lost(*x.loads[3], link_cut).sends.size() == 1);
}

namespace {

/// The first `trimming_count` providers know `answered_below`.
choice_table_ptr
entity_routes(const cast& x, std::size_t trimming_count, std::size_t count) {
  auto info = route_info{
    .service = "demo",
    .entity_field = 1,
    .settings = {x.settings, {}},
    .retries = std::make_shared<retry_budget>(retry_budget_config{})};
  for (auto i = std::size_t{0}; i < count; ++i) {
    info.providers.push_back(x.provider(i));
    info.providers.back().trims_replies = i < trimming_count;
  }
  return std::make_shared<const choice_table>(std::move(info));
}

} // namespace

TEST_CASE("call_table: an entity learns of the oldest call that may be repeated") {
  const auto x = cast{1};
  auto calls = subject{{}, entity_routes(x, 1, 1)};
  auto keyed = request_of(false);
  keyed.id = call_id{caller_id{uuid{2, 2}}, 1};
  auto watch = request_of(false);
  watch.each = std::make_shared<const std::function<void(std::string)>>();
  for (const auto& other : {keyed, watch})
    CHECK(calls.call(other).sends.at(0).what.answered_below == 0);
  const auto oldest = calls.call(request_of(true)).sends.at(0);
  const auto next = calls.call(request_of(false)).sends.at(0);
  CHECK(oldest.what.answered_below == 3);
  CHECK(calls.answered(result_for(next, outcome::answered)).endings.size() == 1);
  CHECK(calls.call(request_of(false)).sends.at(0).what.answered_below == 3);
  CHECK(calls.answered(result_for(oldest, outcome::answered)).endings.size() == 1);
  CHECK(calls.call(request_of(false)).sends.at(0).what.answered_below == 5);
}

TEST_CASE("call_table: only the latest attempt tells what an entity has done") {
  const auto x = cast{2};
  for (const auto& [late, idempotent] :
       {std::pair{outcome::answered, false},
        {outcome::failed, false},
        {outcome::failed, true}}) {
    auto calls = subject{{}, entity_routes(x, 2, 2)};
    const auto first = calls.call(request_of(idempotent)).sends.at(0);
    const auto second = calls.lost(*x.loads[first.provider], link_cut).sends.at(0);
    CHECK(calls.answered(result_for(first, late, ec::app_failed)).endings.empty());
    CHECK(calls.answered(result_for(second, outcome::answered)).endings.at(0).result);
  }
}

TEST_CASE("call_table: a call that began beside an old provider never gets a number") {
  const auto x = cast{2};
  auto calls = subject{{}, entity_routes(x, 1, 2)};
  const auto first = calls.call(request_of(false)).sends.at(0);
  CHECK(first.what.answered_below == 0);
  CHECK(calls.routes_are(entity_routes(x, 2, 2)).sends.empty());
  CHECK(
    calls.lost(*x.loads[first.provider], link_cut).sends.at(0).what.answered_below == 0);
}

TEST_CASE("call_table: a call with a number is not repeated at an old provider") {
  const auto x = cast{8};
  auto calls = subject{{}, entity_routes(x, 1, 1)};
  const auto first = calls.call(request_of(false)).sends.at(0);
  SUBCASE("another one knows the number") {
    CHECK(calls.routes_are(entity_routes(x, 2, 8)).sends.empty());
    const auto again = calls.lost(*x.loads[0], link_cut).sends.at(0);
    CHECK(again.provider == 1);
    CHECK(again.what.answered_below == 1);
  }
  SUBCASE("none does") {
    CHECK(calls.routes_are(entity_routes(x, 0, 8)).sends.empty());
    const auto out = calls.lost(*x.loads[0], link_cut);
    CHECK(out.sends.empty());
    CHECK(out.endings.at(0).result.error() == ec::link_lost);
  }
  SUBCASE("unless it was surely not executed") {
    CHECK(calls.routes_are(entity_routes(x, 0, 8)).sends.empty());
    const auto out = calls.answered(result_for(first, outcome::not_executed, ec::busy));
    CHECK(out.sends.at(0).what.answered_below == 0);
  }
}

TEST_CASE("call_table: a call that the outbox may repeat has no number") {
  auto x = cast{1};
  x.settings.mode = cluster_mode::failback;
  auto calls = subject{{}, entity_routes(x, 1, 1)};
  const auto sent = calls.call(request_of(false)).sends.at(0).what;
  CHECK(sent.keyed);
  CHECK(sent.answered_below == 0);
}

TEST_CASE("call_table: the loss of another provider touches nothing") {
  const auto x = cast{2};
  auto calls = subject{{}, x.table({x.provider(0)})};
  CHECK(calls.call(request_of(true)).sends.size() == 1);
  const auto lost = calls.lost(*x.loads[1], link_cut);
  CHECK(lost.sends.empty());
  CHECK(lost.endings.empty());
}

TEST_CASE("call_table: attempts are bounded by retry_count, and failfast makes one") {
  const auto cases = std::map<cluster_mode, std::uint32_t>{
    {cluster_mode::failover, 3}, {cluster_mode::failfast, 1}};
  for (auto [mode, attempts_max] : cases) {
    auto x = cast{1};
    x.settings.mode = mode;
    auto calls = subject{{}, x.all()};
    auto out = calls.call(request_of(true));
    auto attempts = std::uint32_t{0};
    while (out.endings.empty()) {
      REQUIRE(out.sends.size() == 1);
      ++attempts;
      out = calls.answered(result_for(out.sends[0], outcome::not_executed, ec::busy));
    }
    CHECK(attempts == attempts_max);
    CHECK(out.endings[0].attempts == attempts_max);
    CHECK(out.endings[0].result.error() == ec::busy);
  }
}

TEST_CASE("call_table: retries of refused calls have a budget, those of lost ones not") {
  const auto x = cast{2};
  const auto routes = std::make_shared<const choice_table>(route_info{
    .service = "demo",
    .providers = {x.provider(0), x.provider(1)},
    .retries
    = std::make_shared<retry_budget>(retry_budget_config{.ratio = 0, .per_second = 0})});
  auto calls = subject{{}, routes};
  const auto lost = calls.call(request_of(true));
  CHECK(calls.lost(*x.loads[lost.sends.at(0).provider], link_cut).sends.size() == 1);
  const auto refused = calls.call(request_of(true));
  const auto end
    = calls.answered(result_for(refused.sends.at(0), outcome::not_executed, ec::busy));
  REQUIRE(end.endings.size() == 1);
  CHECK(end.endings[0].result.error() == ec::busy);
}

TEST_CASE("call_table: an earlier attempt may still answer, but not refuse") {
  const auto x = cast{2};
  auto calls = subject{{}, x.all()};
  const auto first = calls.call(request_of(true)).sends.at(0);
  CHECK(calls.lost(*x.loads[first.provider], link_cut).sends.size() == 1);
  CHECK(calls.answered(result_for(first, outcome::not_executed, ec::busy)).sends.empty());
  CHECK(calls.answered(result_for(first, outcome::answered)).endings.size() == 1);
}

TEST_CASE("call_table: a call that a leaving provider has not begun goes to another") {
  const auto x = cast{2};
  auto calls = subject{{}, x.all()};
  const auto first = calls.call(request_of(false)).sends.at(0);
  const auto again
    = calls.lost(*x.loads[first.provider], fail(ec::unreachable, "the peer has left"));
  REQUIRE(again.sends.size() == 1);
  CHECK(again.sends[0].provider != first.provider);
}

TEST_CASE("call_table: a call that its provider abandons is repeated if it may be") {
  for (auto idempotent : {true, false}) {
    auto calls = subject{{}, cast{2}.all()};
    const auto first = calls.call(request_of(idempotent)).sends.at(0);
    const auto after
      = calls.answered(result_for(first, outcome::abandoned, ec::link_lost));
    CHECK(after.sends.size() == (idempotent ? 1 : 0));
    CHECK(after.endings.size() == (idempotent ? 0 : 1));
  }
}

TEST_CASE("call_table: a handler's failure is final") {
  auto calls = subject{{}, cast{2}.all()};
  const auto first = calls.call(request_of(true)).sends.at(0);
  const auto end = calls.answered(result_for(first, outcome::failed, ec::not_found));
  REQUIRE(end.endings.size() == 1);
  CHECK(end.endings[0].result.error() == ec::not_found);
}

TEST_CASE(
  "call_table: a call that may have been executed does not end as if it was not") {
  const auto x = cast{2};
  auto calls = subject{{}, x.all()};
  const auto first = calls.call(request_of(true)).sends.at(0);
  const auto again = calls.lost(*x.loads[first.provider], link_cut).sends.at(0);
  static_cast<void>(calls.routes_are(x.table({x.provider(again.provider)})));
  auto out = calls.answered(result_for(again, outcome::not_executed, ec::busy));
  while (out.endings.empty())
    out = calls.answered(result_for(out.sends.at(0), outcome::not_executed, ec::busy));
  CHECK(out.endings[0].result.error() == ec::link_lost);
}

TEST_CASE("call_table: repeats of a call with a key go to the same provider") {
  const auto x = cast{5};
  auto request = request_of(false);
  request.id = call_id{caller_id{uuid{7, 8}}, 1};
  const auto place = subject{{}, x.all()}.call(request).sends.at(0);
  CHECK(place.what.id == request.id);
  CHECK(place.what.keyed);
  for (auto i = 0; i < 10; ++i) { // It fails, but the provider may have the result.
    auto other = subject{{}, x.all()};
    const auto repeat = other.call(request).sends.at(0);
    CHECK(repeat.provider == place.provider);
    CHECK(other.tick(calls_start + 1s).endings.size() == 1);
  }
  auto other = subject{{}, x.all()};
  const auto refused = other.call(request).sends.at(0);
  const auto end = other.answered(result_for(refused, outcome::not_executed, ec::busy));
  CHECK(end.sends.empty());
  REQUIRE(end.endings.size() == 1);
  CHECK(end.endings[0].result.error() == ec::busy);
}
