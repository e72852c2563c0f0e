// Checks the bounds of docs/proxy/limits.md. TROUPE_LIMITS_SEEDS=1000 searches longer, and prints
// the extremes.
#include "tests/router/front/limits/simulated_fronts.hpp"

#include <cstdlib>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

constexpr auto seeds_variable = "TROUPE_LIMITS_SEEDS";
constexpr auto end_of_load = duration{24s};

std::uint64_t seed_count() {
  const auto* text = std::getenv(seeds_variable); // NOLINT(concurrency-mt-unsafe)
  return text != nullptr ? std::stoull(text) : 2;
}

limit_rule rule_of(std::uint32_t count, duration period, std::uint32_t burst) {
  return {.key = {}, .rate = {count, period}, .burst = burst};
}

const auto hundred = rule_of(100, 1s, 20); // With the default burst.

/// Requests in a second for each of three nodes.
const auto loads = std::vector<std::vector<double>>{
  {100, 100, 100}, {300, 0, 0}, {150, 0, 0}, {50, 50, 50}, {1'000, 20, 2}};

void start_load(simulated_fronts& world, const std::vector<double>& rates) {
  for (std::size_t i = 0; i < rates.size(); ++i)
    if (rates[i] > 0)
      world.load(i, rates[i], end_of_load);
}

/// Runs `rule` under each load and seed, after `disturb` has planned the faults. These begin at
/// the time that it gets. With three victims each node is one once, so the owner is, too.
template <class Disturb, class Check>
void for_all_runs(
  const limit_rule& rule, Disturb disturb, Check check, std::size_t victim_count = 1) {
  auto fewest = std::ptrdiff_t{1'000'000};
  auto most = std::ptrdiff_t{0};
  auto excess = 0.0;
  for (std::uint64_t seed = 1; seed <= seed_count(); ++seed)
    for (std::size_t load = 0; load < loads.size(); ++load)
      for (std::size_t victim = 0; victim < victim_count; ++victim) {
        INFO("seed ", seed, ", load ", load, ", victim ", victim);
        auto world = simulated_fronts{rule, 3, seed};
        start_load(world, loads[load]);
        disturb(world, victim, world.random().between(duration{10s}, duration{12s}));
        world.run_until(end_of_load + 1s);
        const auto counts = counts_in_windows(world.admitted[1], 10s, end_of_load);
        fewest = std::min(fewest, counts.first);
        most = std::max(most, counts.second);
        excess = std::max(excess, excess_of(world.admitted[1], rule.rate));
        check(world, counts.first, counts.second);
      }
  if (std::getenv(seeds_variable) != nullptr) // NOLINT(concurrency-mt-unsafe)
    MESSAGE("in 10 s: ", fewest, " to ", most, "; largest excess: ", excess);
}

/// The first line of the bound, for three nodes.
double excess_max(const limit_rule& x) {
  const auto lease = std::max(1.0, std::floor(x.rate.per_second() * 0.05));
  return x.burst + 3 * lease + x.rate.per_second() * 0.02;
}

/// What an owner that does not answer adds to it: two shares, and one change of the owner.
double excess_of_silence(const limit_rule& x) {
  return 2 * std::ceil(x.burst / 3.0) + x.burst;
}

/// Demands 90 to 110 a second in any 10 s, and the bound in any interval.
auto within_a_tenth(double excess) {
  return [excess](simulated_fronts& world, std::ptrdiff_t fewest, std::ptrdiff_t most) {
    CHECK(fewest >= 900);
    CHECK(most <= 1'100);
    CHECK(excess_of(world.admitted[1], hundred.rate) <= excess);
  };
}

void no_faults(simulated_fronts&, std::size_t, duration) {}

void kill_victim(simulated_fronts& world, std::size_t victim, duration time) {
  world.at(time, [&world, victim] { world.kill(victim); });
}

TEST_CASE("limits: 100 a second hold under even and skewed load") {
  for_all_runs(hundred, no_faults, within_a_tenth(excess_max(hundred)));
}

TEST_CASE("limits: 100 a second hold while any node dies") {
  for_all_runs(
    hundred, kill_victim,
    within_a_tenth(excess_max(hundred) + excess_of_silence(hundred)), 3);
}

TEST_CASE("limits: 100 a second hold while any node pauses") {
  const auto pause = [](simulated_fronts& world, std::size_t victim, duration time) {
    const auto length = world.random().between(duration{10ms}, duration{3s});
    world.at(time, [&world, victim, length] { world.pause(victim, length); });
  };
  // The owner changes twice.
  for_all_runs(
    hundred, pause,
    within_a_tenth(excess_max(hundred) + excess_of_silence(hundred) + hundred.burst), 3);
}

TEST_CASE("limits: 100 a second hold while a node joins") {
  const auto join = [](simulated_fronts& world, std::size_t, duration time) {
    world.at(time, [&world] { world.load(world.join(), 100, end_of_load); });
  };
  // The new node has a lease and a burst, and for 100 ms it may be a second owner.
  for_all_runs(
    hundred, join, within_a_tenth(excess_max(hundred) + 5 + hundred.burst + 10));
}

TEST_CASE("limits: 100 a second hold if the network loses one message in fifty") {
  const auto lose
    = [](simulated_fronts& world, std::size_t, duration) { world.loss_ratio = 0.02; };
  for_all_runs(
    hundred, lose, within_a_tenth(excess_max(hundred) + excess_of_silence(hundred)));
}

// A node with all the load gets only one lease in each round trip, and its own share.
TEST_CASE("limits: answers that are mostly late cost at most a fifth of the rate") {
  const auto delay = [](simulated_fronts& world, std::size_t, duration) {
    world.delay_min = 5ms;
    world.delay_max = 30ms;
  };
  for_all_runs(
    hundred, delay, [](simulated_fronts& world, std::ptrdiff_t fewest, std::ptrdiff_t) {
      CHECK(fewest >= 800);
      CHECK(
        excess_of(world.admitted[1], hundred.rate)
        <= excess_max(hundred) + excess_of_silence(hundred));
    });
}

TEST_CASE("limits: nodes that cannot reach each other admit the rate each, and no more") {
  const auto cut
    = [](simulated_fronts& world, std::size_t, duration) { world.loss_ratio = 1; };
  for_all_runs(
    hundred, cut, [](simulated_fronts&, std::ptrdiff_t fewest, std::ptrdiff_t most) {
      CHECK(fewest >= 900);
      CHECK(most <= 3 * 1'050);
    });
}

TEST_CASE("limits: a rate without leases holds while any node dies") {
  const auto rule = rule_of(10, 1s, 10);
  for_all_runs(
    rule, kill_victim,
    [&](simulated_fronts& world, std::ptrdiff_t fewest, std::ptrdiff_t) {
      CHECK(fewest >= 95);
      CHECK(
        excess_of(world.admitted[1], rule.rate)
        <= excess_max(rule) + excess_of_silence(rule));
    },
    3);
}

TEST_CASE("limits: five a minute are exactly five for each key, on whichever nodes") {
  for (std::uint64_t seed = 1; seed <= seed_count(); ++seed) {
    CAPTURE(seed);
    auto world = simulated_fronts{rule_of(5, 1min, 5), 5, seed};
    for (limit_key key = 1; key <= 50; ++key)
      for (std::size_t i = 0; i < 5; ++i)
        world.load(i, key % 10 == 0 ? 300 : 2, 11s, key);
    world.run_until(11'500ms);
    for (limit_key key = 1; key <= 50; ++key)
      CHECK(world.admitted[key].size() == 5);
  }
}

TEST_CASE("limits: load below a leased rate is not refused") {
  for (std::uint64_t seed = 1; seed <= seed_count(); ++seed) {
    CAPTURE(seed);
    auto world = simulated_fronts{rule_of(1'000, 1s, 200), 3, seed};
    start_load(world, {700, 100, 1});
    world.run_until(end_of_load + 1s);
    CHECK(world.refused_count == 0);
    CHECK(world.question_count < world.request_count / 10);
  }
}

TEST_CASE("limits: busy nodes get equal parts of a leased rate") {
  for (std::uint64_t seed = 1; seed <= seed_count(); ++seed) {
    CAPTURE(seed);
    auto world = simulated_fronts{hundred, 3, seed};
    start_load(world, {500, 500, 500});
    world.run_until(end_of_load);
    for (std::size_t i = 0; i < 3; ++i)
      CHECK(world.admitted_by_node[i] > 2'400 / 4);
  }
}

TEST_CASE("limits: the messages of a flood depend on the rate, and not on the flood") {
  for (const auto& rule : {rule_of(5, 1min, 5), rule_of(10, 1s, 10), hundred})
    for (std::size_t victim = 0; victim <= 3; ++victim) {
      CAPTURE(victim);
      auto world = simulated_fronts{rule, 3, 1};
      for (std::size_t i = 0; i < 3; ++i)
        world.load(i, 10'000, 3s);
      if (victim < 3)
        kill_victim(world, victim, 1s);
      world.run_until(4s);
      CHECK(world.request_count > 80'000);
      CHECK(world.question_count < 120);
    }
}

} // namespace
} // namespace troupe::router
