#include "router/front/limits/limiter.hpp"

#include <chrono>
#include <tuple>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

const auto start = time_point{1h};
const auto here = node_id{uuid{0, 1}};
const auto there = node_id{uuid{0, 2}};

constexpr auto six_a_minute = limit_rate{6, 1min};

/// Two nodes, and a key of the other one.
struct two_limiters {
  two_limiters() {
    asker.fronts_are(here, {here, there});
    owner.fronts_are(there, {here, there});
    for (auto probe = limiter::output{}; probe.questions.empty();) {
      REQUIRE(key < 100);
      auto other = limiter{"a", rule};
      other.fronts_are(here, {here, there});
      std::ignore = other.request(++key, start, probe);
    }
  }

  limiter::outcome request(duration time) {
    return asker.request(key, start + time, out);
  }

  /// Answers the latest question.
  limiter::output answer(duration time) {
    return asker.answered(
      there, owner.asked(out.questions.back().second, start + time), start + time);
  }

  limit_rule rule{.rate = six_a_minute, .burst = 4};
  limiter asker{"a", rule};
  limiter owner{"a", rule};
  limit_key key = 0;
  limiter::output out;
};

bool admits(limiter& x, limit_key key, time_point now) {
  auto out = limiter::output{};
  const auto outcome = x.request(key, now, out);
  REQUIRE(outcome.verdict);
  REQUIRE(out.questions.empty());
  return outcome.verdict->is_admitted;
}

TEST_CASE("limiter: admits the burst, and then one request in each interval") {
  auto x = limiter{"a", {.rate = six_a_minute, .burst = 2}};
  CHECK(admits(x, 1, start));
  CHECK(admits(x, 1, start));
  CHECK(x.refuse_early(1, start + 1s)->retry_after == 9s);
  CHECK(admits(x, 2, start));
  CHECK_FALSE(admits(x, 1, start + 10s - 1ns));
  CHECK(admits(x, 1, start + 10s));
  CHECK_FALSE(admits(x, 1, start + 10s));
  CHECK(x.wake_at() == time_point::max());
}

TEST_CASE("limiter: a limit for each node asks nobody") {
  auto x = limiter{"a", {.rate = six_a_minute, .is_per_node = true}};
  x.fronts_are(here, {here, there});
  for (limit_key key = 0; key < 20; ++key)
    CHECK(admits(x, key, start));
}

TEST_CASE("limiter: a full table forgets quiet keys, and keeps one that floods") {
  auto x = limiter{"a", {.rate = six_a_minute, .keys_max = 100}};
  CHECK(admits(x, 0, start));
  for (limit_key key = 1; key < 1'000; ++key) {
    REQUIRE(admits(x, key, start));
    REQUIRE_FALSE(admits(x, 0, start));
  }
  CHECK(x.counts().keys == 100);
  CHECK(x.counts().forgotten == 900);
  CHECK(admits(x, 1, start));
  CHECK_FALSE(admits(x, 999, start));
}

TEST_CASE("limiter: new keys replace idle ones") {
  auto x = limiter{"a", {.rate = six_a_minute}};
  for (limit_key key = 0; key < 150; ++key)
    REQUIRE(admits(x, key, start + (key < 100 ? 0s : 10s)));
  CHECK(x.counts().keys == 50);
  CHECK(x.counts().forgotten == 0);
}

TEST_CASE_FIXTURE(two_limiters, "limiter: requests that come together share a question") {
  for (auto i = 0; i < 6; ++i)
    CHECK_FALSE(request(0ms).verdict);
  CHECK(out.questions.size() == 1);
  out = answer(1ms);
  CHECK(out.verdicts.size() == 1);
  CHECK(out.questions.at(0).second.wanted == 5);
  CHECK(answer(2ms).verdicts.size() == 5);
  CHECK(asker.counts().admitted == 4);
  CHECK(asker.wake_at() == time_point::max());
}

TEST_CASE_FIXTURE(
  two_limiters, "limiter: uses its own share after 20 ms, and reports it") {
  for (auto i = 0; i < 3; ++i)
    CHECK_FALSE(request(0ms).verdict);
  CHECK(asker.wake_at() == start + 20ms);
  CHECK(asker.tick(start + 19ms).verdicts.empty());
  CHECK(asker.tick(start + 20ms).verdicts.size() == 3);
  CHECK(asker.counts().admitted == 2); // Half of the burst.
  CHECK(asker.counts().by_share == 3);
  CHECK_FALSE(request(1s).verdict);
  CHECK(out.questions.back().second.used == 2);
  CHECK(answer(1s).verdicts.at(0).second.is_admitted);
  CHECK(admits(owner, key, start + 1s));
  CHECK_FALSE(admits(owner, key, start + 1s));
}

TEST_CASE_FIXTURE(two_limiters, "limiter: a request whose answer is late counts once") {
  CHECK_FALSE(request(0ms).verdict);
  CHECK(asker.tick(start + 20ms).verdicts.at(0).second.is_admitted);
  CHECK(answer(30ms).verdicts.empty());
  CHECK_FALSE(request(40ms).verdict);
  CHECK(out.questions.back().second.used == 0);
}

TEST_CASE_FIXTURE(two_limiters, "limiter: passes over a silent owner, until it answers") {
  for (const auto time : {0ms, 50ms, 100ms})
    CHECK_FALSE(request(time).verdict);
  CHECK(request(250ms).verdict);
  CHECK(request(350ms).verdict);
  CHECK(out.questions.back().second.number == 0);
  std::ignore = answer(351ms);
  CHECK_FALSE(request(352ms).verdict);
  CHECK(out.questions.back().second.key == key);
}

TEST_CASE_FIXTURE(two_limiters, "limiter: bounds the requests that wait") {
  for (std::size_t i = 0; i < limiter::waiting_max; ++i)
    std::ignore = request(0ms);
  CHECK(asker.counts().by_share == 0);
  CHECK(request(0ms).verdict);
}

TEST_CASE_FIXTURE(
  two_limiters, "limiter: huge numbers in messages lock no key for long") {
  const auto most = ~std::uint32_t{0};
  const auto given = owner.asked({"a", key, 1, most, most}, start);
  CHECK(given.granted == 0);
  CHECK(given.first_in <= 50s);
  std::ignore = asker.answered(there, {"a", key, 1, most, 10'000h}, start);
  CHECK(asker.refuse_early(key, start)->retry_after < 2min);
}

} // namespace
} // namespace troupe::router
