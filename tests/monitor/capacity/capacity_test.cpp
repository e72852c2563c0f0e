#include "actors/base/random.hpp"
#include "monitor/capacity/probe.hpp"
#include "router/calls/raised_weight.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <functional>
#include <optional>
#include <queue>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

constexpr auto interval = 0.25; // Seconds between two measurements.

/// An instance that executes calls on some workers. Calls arrive at random.
class simulated_instance {
public:
  simulated_instance(int workers, double per_second, std::uint64_t seed)
      : mean_{workers / per_second}, random_{seed} {
    for (auto i = 0; i < workers; ++i)
      free_at_.push(0);
  }

  /// Lets `per_second` calls arrive until the next measurement.
  capacity_probe::measurement run(double per_second) {
    const auto end = now_ + interval;
    for (auto at = now_ + exponential(1 / per_second); at < end;
         at += exponential(1 / per_second)) {
      const auto begun = std::max(at, free_at_.top());
      free_at_.pop();
      const auto done = begun + exponential(mean_);
      free_at_.push(done);
      running_.push({done, done - at});
    }
    now_ = end;
    auto result = capacity_probe::measurement{0, 250ms, {}};
    for (; !running_.empty() && running_.top().first < end;
         running_.pop(), ++result.calls)
      average_ += (running_.top().second - average_) * (average_ == 0 ? 1 : 0.125);
    if (average_ > 0)
      result.response_time
        = std::chrono::duration_cast<duration>(std::chrono::duration<double>{average_});
    return result;
  }

private:
  double exponential(double mean) { return -mean * std::log(1 - random_.uniform()); }

  using call = std::pair<double, double>; // When it ends, and how long it has taken.

  double mean_;
  random_source random_;
  std::priority_queue<double, std::vector<double>, std::greater<>> free_at_;
  std::priority_queue<call, std::vector<call>, std::greater<>> running_;
  double now_ = 0;
  double average_ = 0;
};

/// Probes one of three equal instances, while the service gets `per_second` calls.
capacity_probe::output
probe(simulated_instance instance, double per_second, capacity_probe_config config = {}) {
  auto core = capacity_probe{config, {100, 200}};
  REQUIRE_FALSE(core.obstacle());
  for (auto i = 0; i < 1'000; ++i)
    if (auto out = core.measured(instance.run(per_second * core.share()));
        out.failed || out.found)
      return out;
  FAIL("the probe does not end");
  return {};
}

} // namespace

TEST_CASE("capacity_probe: finds a known capacity within 10 %") {
  for (const auto workers : {4, 32})
    for (auto seed = std::uint64_t{1}; seed <= 10; ++seed) {
      CAPTURE(workers);
      CAPTURE(seed);
      const auto out = probe(simulated_instance{workers, 500, seed}, 700);
      REQUIRE(out.found);
      CHECK(out.found->reached);
      CHECK(out.found->per_second == doctest::Approx(1'500).epsilon(0.1));
      CHECK(out.found->low_per_second < 1'500);
      CHECK(out.found->high_per_second > 1'500);
    }
}

TEST_CASE("capacity_probe: without enough load, it tells what is certain") {
  const auto out = probe(simulated_instance{8, 1'000, 1}, 300);
  REQUIRE(out.found);
  CHECK_FALSE(out.found->reached);
  CHECK(out.found->per_second > 700); // 95 % of the calls, by each of three instances.
  CHECK(out.found->per_second < 1'000);
}

TEST_CASE("capacity_probe: uses the threshold that it is given") {
  auto config = capacity_probe_config{};
  config.threshold = 1h;
  CHECK_FALSE(probe(simulated_instance{4, 500, 1}, 700, config).found->reached);
  config.threshold = 1us;
  CHECK(probe(simulated_instance{4, 500, 1}, 700, config).failed == ec::invalid_argument);
}

TEST_CASE("capacity_probe: says why a probe is impossible") {
  CHECK(capacity_probe{{}, {100, 0}}.obstacle() == ec::wrong_state);
  const auto idle = probe(simulated_instance{4, 500, 1}, 3);
  CHECK(idle.failed == ec::wrong_state);
  CHECK(sentence_of(idle.failed).starts_with("there is too little load"));
}

TEST_CASE("raised_weight: reads what it has written") {
  const auto x = router::raised_weight{"shop.Cart", "n1", 400, wall_point{5s}};
  const auto read = router::read_raised_weight(to_string(x));
  REQUIRE(read);
  CHECK(*read == x);
  CHECK(router::read_raised_weight("shop.Cart n1") == ec::malformed);
}

TEST_CASE("raised_weights: end by themselves, and leave what people have set") {
  auto set = registry::provider_controls{};
  set.set("n1", "shop.Cart", {registry::admin_mode::ready, 50});
  auto raised = router::raised_weights{};
  raised.set(
    {"shop.Cart", "n1", 400, wall_point{1h + 30s}}, time_point{10s}, wall_point{1h});
  const auto weight_at = [&](duration at) {
    return raised.applied_to(set, time_point{at}).of("n1", "shop.Cart").weight;
  };
  CHECK(weight_at(39s) == 400);
  CHECK(raised.next_end(time_point{39s}) == time_point{40s});
  CHECK(weight_at(40s) == 50);
  // The clock of the node that has raised it is an hour ahead.
  raised.set({"shop.Cart", "n1", 400, wall_point{2h}}, time_point{100s}, wall_point{1h});
  CHECK(weight_at(159s) == 400);
  CHECK(weight_at(160s) == 50);
  raised.set({"shop.Cart", "n1", 400, wall_point{2h}}, time_point{200s}, wall_point{1h});
  raised.erase("shop.Cart");
  CHECK(weight_at(201s) == 50);
}

} // namespace troupe::monitor
