#include "router/balance/algorithms.hpp"
#include "router/balance/app_balancer.hpp"
#include "tests/router/balance/balance_fixture.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::testing;
using namespace std::chrono_literals;

namespace {

double share_of(char name, const std::string& picks) {
  return static_cast<double>(std::count(picks.begin(), picks.end(), name))
         / static_cast<double>(picks.size());
}

/// Sends requests that each take 10 requests' time, and tells who got them.
std::string picks_under_load(balance_fixture& x, const std::string& how, int count) {
  auto result = std::string{};
  auto now = start;
  auto active = std::deque<active_request>{};
  for (auto i = 0; i < count; ++i) {
    now += 1ms;
    if (active.size() == 10) {
      active.front().end(request_result::answered, now);
      active.pop_front();
    }
    const auto picked = x.pick(how, now, x.random());
    active.emplace_back(picked.which->load, now, picked.trial);
    result += picked.which->name;
  }
  return result;
}

} // namespace

TEST_CASE("balancer: an unknown name is refused with those that there are") {
  const auto made = find_balancer("psychic");
  REQUIRE(!made);
  CHECK(made.error() == ec::invalid_config);
  CHECK(render(made.error()).find("round_robin") != std::string::npos);
}

TEST_CASE("balancer: an app can add its own") {
  add_balancer("last", [](const std::vector<target_info>& from, std::uint64_t /*key*/) {
    return from.size() - 1;
  });
  auto x = balance_fixture{{100, 100, 100}};
  CHECK(x.picks("last", 3) == "ccc");
  add_balancer("last", [](const std::vector<target_info>& from, std::uint64_t /*key*/) {
    return from.size(); // Is no index: any target will do.
  });
  CHECK(x.picks("last", 3).size() == 3);
}

TEST_CASE("balancer: shares follow the weights, whichever it is") {
  for (const auto& how : all_balancers) {
    CAPTURE(how);
    auto idle = balance_fixture{{300, 100, 100}};
    CHECK(share_of('a', idle.picks(how, 40'000)) == doctest::Approx(0.6).epsilon(0.1));
    auto loaded = balance_fixture{{300, 100, 100}};
    const auto picks = picks_under_load(loaded, how, 40'000);
    CHECK(share_of('a', picks) == doctest::Approx(0.6).epsilon(0.15));
    CHECK(share_of('b', picks) == doctest::Approx(0.2).epsilon(0.25));
  }
}

TEST_CASE("balancer: a target that has just started gets a growing share") {
  for (const auto& how : all_balancers) {
    CAPTURE(how);
    auto x = balance_fixture{{100, 100}, {}, {}, ramp{start, start + 10s}};
    CHECK(share_of('b', x.picks(how, 1'000, start)) == 0);
    const auto early = share_of('b', x.picks(how, 20'000, start + 2s));
    const auto later = share_of('b', x.picks(how, 20'000, start + 6s));
    const auto warm = share_of('b', x.picks(how, 20'000, start + 10s));
    CHECK(early > 0.05);
    CHECK(early < 0.22);
    CHECK(later > early + 0.1);
    CHECK(warm > later + 0.05);
    CHECK(warm == doctest::Approx(0.5).epsilon(0.1));
  }
}

TEST_CASE("balancer: when all targets have just started, they are used all the same") {
  for (const auto& how : all_balancers) {
    CAPTURE(how);
    auto x = balance_fixture{{100}, {}, {}, ramp{start, start + 10s}};
    CHECK(x.picks(how, 3) == "aaa");
  }
}

TEST_CASE("balancer: no target, or only targets of weight 0, gives none") {
  for (const auto& weights : {std::vector<std::uint32_t>{}, {0, 0}}) {
    auto x = balance_fixture{weights};
    for (const auto& how : all_balancers)
      CHECK(!pick_target(
        *find_balancer(how), *x.list,
        {.now = start, .random = x.random, .memory = x.memory}));
  }
}

TEST_CASE("balancer: first untried targets, then untried backups, then tried targets") {
  auto x = balance_fixture{{100, 100, 100}};
  x.targets[2].backup = true;
  const auto list = target_list{x.targets, {}};
  for (const auto& how : all_balancers) {
    auto tried = std::vector<std::shared_ptr<target_load>>{};
    auto order = std::string{};
    for (auto i = 0; i < 4; ++i) {
      const auto picked = pick_target(
        *find_balancer(how), list,
        {.now = start, .random = x.random, .memory = x.memory, .tried = tried});
      REQUIRE(picked);
      order += picked->which->name;
      tried.push_back(picked->which->load);
    }
    CAPTURE(how);
    CAPTURE(order);
    CHECK(order[0] != order[1]);
    CHECK(order[2] == 'c');
    CHECK(order[3] != 'c');
  }
}

TEST_CASE("round_robin: weights 3 1 1 give exactly 3, 1 and 1 of every 5 requests") {
  for (const auto& weights : {std::vector<std::uint32_t>{3, 1, 1}, {300, 100, 100}}) {
    auto x = balance_fixture{weights};
    const auto picks = x.picks("round_robin", 1'000);
    for (auto i = std::size_t{0}; i + 5 <= picks.size(); ++i) {
      const auto five = picks.substr(i, 5);
      REQUIRE(std::count(five.begin(), five.end(), 'a') == 3);
      REQUIRE(std::count(five.begin(), five.end(), 'b') == 1);
      REQUIRE(std::count(five.begin(), five.end(), 'c') == 1);
    }
  }
}

TEST_CASE("round_robin: turns are evenly spread") {
  auto uneven = balance_fixture{{5, 1, 1}};
  uneven.memory.turn = 7;
  CHECK(uneven.picks("round_robin", 14) == "aaabaacaaabaac");
  auto even = balance_fixture{{1, 1, 1}};
  even.memory.turn = 3;
  CHECK(even.picks("round_robin", 6) == "abcabc");
}

TEST_CASE("round_robin: large weights without a common factor are rounded") {
  auto x = balance_fixture{{1'000'003, 500'009, 1}};
  CHECK(x.list->ordinary.rotation().size() <= balance_config{}.rotation_max + 1);
  CHECK(
    share_of('a', x.picks("round_robin", 30'000))
    == doctest::Approx(0.667).epsilon(0.01));
}

TEST_CASE(
  "least_active: the target with the fewest requests for its weight gets the next") {
  auto x = balance_fixture{{100, 200}};
  auto active = std::vector<active_request>{};
  const auto load
    = [&](std::size_t target) { active.emplace_back(x.loads[target], start, false); };
  load(0);
  load(1);
  CHECK(x.picks("least_active", 3) == "bbb");
  load(1);
  load(1);
  CHECK(x.picks("least_active", 3) == "aaa");
}

TEST_CASE(
  "weighted_least_conn: of equally busy targets, the one with fewer connections") {
  auto x = balance_fixture{{100, 100}};
  x.loads[0]->inactive_are(2);
  x.loads[1]->inactive_are(1);
  CHECK(x.picks("weighted_least_conn", 3) == "bbb");
  const auto request = active_request{x.loads[1], start, false};
  CHECK(x.picks("weighted_least_conn", 3) == "aaa");
}

TEST_CASE("shortest_response: the faster target, until it has more to do") {
  auto x = balance_fixture{{100, 100}};
  active_request{x.loads[0], start, false}.end(request_result::answered, start + 4ms);
  active_request{x.loads[1], start, false}.end(request_result::answered, start + 1ms);
  CHECK(x.picks("shortest_response", 3, start + 4ms) == "bbb");
  auto active = std::vector<active_request>{};
  for (auto i = 0; i < 4; ++i)
    active.emplace_back(x.loads[1], start, false);
  CHECK(x.picks("shortest_response", 3, start + 4ms) == "aaa");
}

TEST_CASE(
  "p2c: of two targets, the one that fails gets only the requests that draw no other") {
  auto x = balance_fixture{{100, 100}};
  for (const auto result : {request_result::answered, request_result::failed})
    active_request{x.loads[0], start, false}.end(result, start + 1ms);
  active_request{x.loads[1], start, false}.end(request_result::answered, start + 1ms);
  CHECK(
    share_of('a', x.picks("p2c", 10'000, start + 1ms))
    == doctest::Approx(0.25).epsilon(0.1));
}

TEST_CASE(
  "consistent_hash: a key moves only when its target leaves or a new one takes it") {
  const auto no_bound = balance_config{.load_bound = 0};
  auto before = balance_fixture{std::vector<std::uint32_t>(10, 100), no_bound};
  auto after = balance_fixture{std::vector<std::uint32_t>(11, 100), no_bound};
  auto moved = 0;
  for (auto i = 0; i < 20'000; ++i) {
    const auto key = hash_of("key " + std::to_string(i));
    const auto old_place = before.pick("consistent_hash", start, key).which->name;
    const auto new_place = after.pick("consistent_hash", start, key).which->name;
    if (old_place != new_place) {
      ++moved;
      REQUIRE(new_place == "k"); // Backwards: only keys of the target that leaves move.
    }
  }
  CHECK(moved > 20'000 / 11.0 * 0.75);
  CHECK(moved < 20'000 / 11.0 * 1.25);
}

TEST_CASE(
  "consistent_hash: with 160 points each, shares are within 25 % of the average") {
  for (const auto size : {2, 3, 5, 10, 20}) {
    auto x = balance_fixture{
      std::vector<std::uint32_t>(static_cast<std::size_t>(size), 100), {.load_bound = 0}};
    auto counts = std::map<std::string, int>{};
    for (auto i = 0; i < 10'000 * size; ++i)
      ++counts[x.pick("consistent_hash", start, x.random()).which->name];
    for (const auto& each : counts) {
      CAPTURE(size);
      CAPTURE(each.first);
      CHECK(each.second > 7'500);
      CHECK(each.second < 12'500);
    }
  }
}

TEST_CASE("consistent_hash: no target gets more than its bound of the load") {
  auto x = balance_fixture{std::vector<std::uint32_t>(5, 100)};
  auto active = std::vector<active_request>{};
  for (auto i = 0; i < 100; ++i) // All with the same key.
    active.emplace_back(x.pick("consistent_hash", start, 7).which->load, start, false);
  for (const auto& load : x.loads)
    CHECK(load->active() <= 25);
}

TEST_CASE("rendezvous: a key moves only when its target leaves or a new one takes it") {
  auto before = balance_fixture{std::vector<std::uint32_t>(10, 100)};
  auto after = balance_fixture{std::vector<std::uint32_t>(11, 100)};
  auto counts = std::map<std::string, int>{};
  for (std::uint64_t key = 0; key < 11'000; ++key) {
    const auto old_place = before.pick(pick_rendezvous, start, key).which->name;
    const auto new_place = after.pick(pick_rendezvous, start, key).which->name;
    if (old_place != new_place)
      REQUIRE(new_place == "k");
    ++counts[new_place];
  }
  CHECK(counts.size() == 11);
  for (const auto& [given_name, count] : counts) {
    const auto& name = given_name;
    CAPTURE(name);
    CHECK(count > 850);
    CHECK(count < 1'150);
  }
}

TEST_CASE("rendezvous: the target that has the data comes first, if it can be used") {
  auto x = balance_fixture{{100, 100, 100}};
  for (std::uint64_t key = 0; key < 20; ++key) {
    CHECK(x.pick(pick_rendezvous, start, key, "b").which->name == "b");
    const auto other = x.pick(pick_rendezvous, start, key, "gone").which->name;
    CHECK(other == x.pick(pick_rendezvous, start, key).which->name);
  }
  x.targets[2].name = "b#2"; // The second target on the same node.
  x.list = std::make_unique<target_list>(x.targets, balance_config{});
  auto counts = std::map<std::string, int>{};
  for (std::uint64_t key = 0; key < 100; ++key)
    ++counts[x.pick(pick_rendezvous, start, key, "b").which->name];
  CHECK(counts.size() == 2);
  CHECK(counts["b"] + counts["b#2"] == 100);
}

TEST_CASE("balancer: among 1,000 targets, each is found") {
  for (const auto& how : all_balancers) {
    CAPTURE(how);
    auto x = balance_fixture{std::vector<std::uint32_t>(1'000, 100)};
    auto found = std::map<std::size_t, int>{};
    for (auto i = 0; i < 20'000; ++i)
      ++found[x.pick(how, start, x.random()).which->number];
    CHECK(found.size() == 1'000);
  }
}
