#include "router/balance/target_group.hpp"
#include "tests/router/balance/balance_fixture.hpp"

#include <chrono>
#include <map>
#include <queue>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::testing;
using namespace std::chrono_literals;

namespace {

void report(
  balance_fixture& x, std::size_t target, request_result result, duration took, int count,
  time_point now = start, std::uint64_t kind = 0) {
  for (auto i = 0; i < count; ++i)
    active_request{x.loads[target], now - took, false}.end(result, now, kind);
}

/// Sends one trial request to each ejected target that is due.
int trials(balance_fixture& x, request_result result, time_point now) {
  auto count = 0;
  for (const auto& load : x.loads)
    if (load->begin_trial(now)) {
      active_request{load, now, true}.end(result, now);
      ++count;
    }
  return count;
}

} // namespace

TEST_CASE("target_group: a target that fails 5 times in a row is ejected") {
  auto x = balance_fixture{{100, 100}};
  report(x, 0, request_result::failed, 1ms, 4);
  report(x, 0, request_result::answered, 1ms, 1);
  report(x, 0, request_result::failed, 1ms, 4);
  CHECK(x.loads[0]->ejected() == ejection_reason::none);
  report(x, 0, request_result::failed, 1ms, 1);
  CHECK(x.loads[0]->ejected() == ejection_reason::dead);
  for (const auto& how : all_balancers)
    CHECK(x.picks(how, 5) == "bbbbb");
}

TEST_CASE("target_group: a suspended target gets no trials, and takes no ejection") {
  auto x = balance_fixture{{100, 100, 100}};
  x.group->set_suspended(*x.loads[0], true, start);
  CHECK(trials(x, request_result::answered, start + 1h) == 0);
  report(x, 1, request_result::failed, 1ms, 5);
  CHECK(x.picks("random", 5) == "ccccc");
  x.group->set_suspended(*x.loads[0], false, start);
  CHECK(x.loads[0]->ejected() == ejection_reason::none);
}

TEST_CASE("target_group: refusals and dropped requests eject nobody") {
  auto x = balance_fixture{{100, 100}};
  report(x, 0, request_result::refused, 1ms, 100);
  for (auto i = 0; i < 100; ++i)
    static_cast<void>(active_request{x.loads[0], start, false});
  CHECK(x.loads[0]->ejected() == ejection_reason::none);
  CHECK(x.loads[0]->active() == 0);
}

TEST_CASE("target_group: a target that fails often is ejected") {
  auto x = balance_fixture{{100, 100}};
  for (auto i = 0; i < 10; ++i) {
    report(x, 0, request_result::answered, 1ms, 2);
    report(x, 0, request_result::failed, 1ms, 1);
  }
  report(x, 1, request_result::answered, 1ms, 1, start + 500ms);
  CHECK(x.loads[0]->ejected() == ejection_reason::fails_often);
}

TEST_CASE("target_group: a target that is much slower than the others is ejected") {
  auto x = balance_fixture{{100, 100, 100}};
  report(x, 0, request_result::answered, 40ms, 20);
  report(x, 1, request_result::answered, 10ms, 20);
  report(x, 2, request_result::answered, 60ms, 20);
  report(x, 1, request_result::answered, 10ms, 1, start + 500ms);
  CHECK(!x.group->any_ejected());
  report(x, 2, request_result::answered, 900ms, 20, start + 600ms);
  report(x, 1, request_result::answered, 10ms, 1, start + 1s);
  CHECK(x.loads[2]->ejected() == ejection_reason::slow);
  CHECK(x.group->typical_response_time() == 40ms);
}

TEST_CASE("target_group: a single slow answer ejects nobody") {
  auto x = balance_fixture{{100, 100, 100}};
  for (auto i = std::size_t{0}; i < 3; ++i)
    report(x, i, request_result::answered, 1ms, 60);
  report(x, 0, request_result::answered, 2s, 1, start + 1s);
  report(x, 0, request_result::answered, 1ms, 20, start + 2s);
  report(x, 1, request_result::answered, 1ms, 1, start + 3s);
  CHECK(!x.group->any_ejected());
}

TEST_CASE("target_group: response times are compared for each method") {
  const auto fast = hash_of("Fast");
  const auto slow = hash_of("Slow");
  auto x = balance_fixture{{100, 100, 100}};
  for (auto i = std::size_t{0}; i < 3; ++i)
    report(x, i, request_result::answered, 1ms, 60, start, fast);
  report(x, 0, request_result::answered, 2s, 30, start, slow);
  report(x, 1, request_result::answered, 1ms, 1, start + 1s, fast);
  CHECK(!x.group->any_ejected());
  report(x, 2, request_result::answered, 100ms, 30, start + 1s, fast);
  report(x, 1, request_result::answered, 1ms, 1, start + 2s, fast);
  CHECK(x.loads[2]->ejected() == ejection_reason::slow);
  CHECK(to_string(x.loads[2]->ejected()) == "is much slower than the others");
  REQUIRE(x.loads[2]->begin_trial(start + 3s));
  active_request{x.loads[2], start + 3s, true}.end(
    request_result::answered, start + 5s, slow);
  CHECK(x.loads[2]->next_trial() == start + 5s); // It has passed.
}

TEST_CASE("target_group: at most half of the targets are ejected at once") {
  for (const auto& [size, ejected] : {std::pair{1, 0}, {2, 1}, {3, 1}, {5, 2}}) {
    auto x
      = balance_fixture{std::vector<std::uint32_t>(static_cast<std::size_t>(size), 100)};
    auto count = 0;
    for (auto i = std::size_t{0}; i < x.loads.size(); ++i) {
      report(x, i, request_result::failed, 1ms, 50);
      count += x.loads[i]->ejected() != ejection_reason::none ? 1 : 0;
    }
    CHECK(count == ejected);
    CHECK(x.picks("random", 1).size() == 1);
  }
}

TEST_CASE("target_group: trials are single requests, and rarer after each failure") {
  auto x = balance_fixture{{100, 100}};
  report(x, 0, request_result::failed, 1ms, 5);
  CHECK(!x.loads[0]->begin_trial(start + 999ms));
  CHECK(x.loads[0]->begin_trial(start + 1s));
  CHECK(!x.loads[0]->begin_trial(start + 1s));
  static_cast<void>(active_request{x.loads[0], start + 1s, true}); // Its caller gives up.
  CHECK(trials(x, request_result::failed, start + 1s) == 1);
  CHECK(x.loads[0]->next_trial() == start + 3s);
  CHECK(trials(x, request_result::refused, start + 3s) == 1);
  CHECK(x.loads[0]->next_trial() == start + 5s); // It is alive, so not later than before.
  CHECK(trials(x, request_result::failed, start + 5s) == 1);
  CHECK(x.loads[0]->next_trial() == start + 8s); // Never more than 3 s.
}

TEST_CASE("target_group: after three good trials the share of a target grows back") {
  auto x = balance_fixture{{100, 100}};
  report(x, 0, request_result::failed, 1ms, 5);
  for (auto i = 0; i < 3; ++i) {
    CHECK(x.group->any_ejected());
    CHECK(trials(x, request_result::answered, start + 1s) == 1);
  }
  CHECK(!x.group->any_ejected());
  CHECK(x.loads[0]->ramped(start + 1s) == 0);
  CHECK(x.loads[0]->ramped(start + 2s) == doctest::Approx(0.5));
  CHECK(x.loads[0]->ramped(start + 3s) == 1);
}

TEST_CASE("balancer: a trial goes to the ejected target, whichever balancer it is") {
  for (const auto& how : all_balancers) {
    CAPTURE(how);
    auto x = balance_fixture{{100, 100}};
    report(x, 0, request_result::failed, 1ms, 5);
    const auto first = x.pick(how, start + 1s, 5);
    CHECK(first.trial);
    CHECK(first.which->name == "a");
    CHECK(!x.pick(how, start + 1s, 5).trial);
  }
}

TEST_CASE("balancer: an ejected backup is tried again when no other target can be used") {
  auto x = balance_fixture{{100, 100}};
  x.targets[1].backup = true;
  const auto list = target_list{x.targets, {}};
  report(x, 1, request_result::failed, 1ms, 5);
  const auto pick = [&](const std::vector<std::shared_ptr<target_load>>& tried) {
    x.memory = {};
    return pick_target(
      *find_balancer("random"), list,
      {.now = start + 1s, .random = x.random, .memory = x.memory, .tried = tried});
  };
  CHECK(pick({})->which->name == "a");
  const auto again = pick({x.loads[0]});
  CHECK(again->which->name == "b");
  CHECK(again->trial);
}

TEST_CASE("balancer: an ejected target is better than a backup that has refused") {
  auto x = balance_fixture{{100, 100}};
  x.targets[1].backup = true;
  const auto list = target_list{x.targets, {}};
  report(x, 0, request_result::failed, 1ms, 5);
  const auto pick = [&](const std::vector<std::shared_ptr<target_load>>& tried) {
    return pick_target(
             *find_balancer("random"), list,
             {.now = start, .random = x.random, .memory = x.memory, .tried = tried})
      ->which->name;
  };
  CHECK(pick({}) == "b");
  CHECK(pick({x.loads[1]}) == "a");
  CHECK(pick({x.loads[1], x.loads[0]}) == "b");
}

TEST_CASE("load_pool: what was measured stays when the list of targets changes") {
  const auto group = std::make_shared<target_group>(balance_config{}, health_config{});
  auto pool = load_pool<std::string>{group};
  const auto before = pool.members_are({{"a"}, {"b"}});
  const auto after = pool.members_are({{"b"}, {"c"}});
  CHECK(after[0] == before[1]);
  const auto back = pool.members_are({{"a"}, {"b"}});
  CHECK(back[0] != before[0]);
  CHECK(back[1] == before[1]);
}

// Show 1 of the issue ROUTING.
TEST_CASE(
  "balancer: requests avoid a slow and a failing target, whichever balancer it is") {
  struct ending {
    time_point at;
    std::uint64_t number; // Orders endings at the same time.
    std::size_t target;
    bool operator>(const ending& other) const {
      return std::pair{at, number} > std::pair{other.at, other.number};
    }
  };
  for (const auto& how : all_balancers)
    for (auto seed = std::uint64_t{1}; seed <= 5; ++seed) {
      CAPTURE(how);
      CAPTURE(seed);
      auto x = balance_fixture{std::vector<std::uint32_t>(5, 100)};
      x.random = random_source{seed};
      auto endings = std::priority_queue<ending, std::vector<ending>, std::greater<>>{};
      auto active = std::map<std::uint64_t, active_request>{};
      auto good = 0;
      for (auto i = std::uint64_t{0}; i < 10'000; ++i) {
        const auto now = start + i * 1ms;
        for (; !endings.empty() && endings.top().at <= now; endings.pop()) {
          const auto& end = endings.top();
          const auto failed = end.target == 1 && x.random.chance(0.5);
          active.at(end.number)
            .end(failed ? request_result::failed : request_result::answered, end.at);
          active.erase(end.number);
        }
        const auto picked = x.pick(how, now, x.random());
        const auto target = picked.which->number;
        active.emplace(i, active_request{picked.which->load, now, picked.trial});
        endings.push({now + (target == 0 ? 100ms : 10ms), i, target});
        if (i >= 2'000)
          good += target >= 2 ? 1 : 0;
      }
      CHECK(good >= 7'600); // 95 % of 8,000
    }
}
