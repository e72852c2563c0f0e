/// The limiters of some nodes in virtual time, with a network that delays and loses messages.
/// Each node has its own clock, and learns of changes of the others at its own time.
#pragma once

#include "actors/base/random.hpp"
#include "router/front/limits/limiter.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::front;

class simulated_fronts {
public:
  using milliseconds = std::chrono::milliseconds;

  duration delay_min = std::chrono::microseconds{100};
  duration delay_max = milliseconds{2};
  double loss_ratio = 0;

  /// The times of the admitted requests, by key.
  std::map<limit_key, std::vector<duration>> admitted;
  std::map<std::size_t, std::size_t> admitted_by_node;
  std::size_t request_count = 0;
  std::size_t refused_count = 0;
  std::size_t question_count = 0;

  simulated_fronts(limit_rule rule, std::size_t count, std::uint64_t seed)
      : rule_{std::move(rule)}, random_{seed} {
    for (std::size_t i = 0; i < count; ++i)
      add_node();
    for (std::size_t i = 0; i < count; ++i)
      learn(i);
  }

  [[nodiscard]] random_source& random() { return random_; }

  void at(duration time, std::function<void()> action) {
    events_.emplace(time, std::move(action));
  }

  void run_until(duration end) {
    while (!events_.empty() && events_.begin()->first <= end) {
      const auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
    }
    now_ = end;
  }

  /// Requests come at random times, until `end`. Those for a node that does not run go to the
  /// next one, as they do behind an address that moves.
  void load(std::size_t to, double per_second, duration end, limit_key key = 1) {
    const auto pause
      = std::chrono::duration<double>{-std::log(1 - random_.uniform()) / per_second};
    const auto time = now_ + std::chrono::duration_cast<duration>(pause);
    if (time < end)
      at(time, [=, this] {
        request(to, key);
        load(to, per_second, end, key);
      });
  }

  /// The others notice it after 3 to 5 s.
  void kill(std::size_t i) {
    nodes_[i].is_alive = false;
    tell_all(milliseconds{3'000}, milliseconds{5'000});
  }

  /// Membership does not notice it.
  void pause(std::size_t i, duration time) { nodes_[i].paused_until = now_ + time; }

  /// Returns its number. The nodes, and the new one too, learn of each other within 100 ms.
  std::size_t join() {
    add_node();
    tell_all(milliseconds{0}, milliseconds{100});
    return nodes_.size() - 1;
  }

private:
  struct node {
    node_id id;
    std::unique_ptr<limiter> core;
    duration clock_offset{};
    std::int64_t clock_drift_ppm = 0;
    bool is_alive = true;
    duration paused_until{};
    std::map<limiter::ticket, limit_key> waiting{};
  };

  void add_node() {
    auto& x = nodes_.emplace_back();
    x.id = node_id{random_.draw_uuid()};
    x.core = std::make_unique<limiter>("a", rule_);
    x.core->fronts_are(x.id, {});
    x.clock_offset = random_.between(duration{0}, duration{std::chrono::hours{1'000}});
    x.clock_drift_ppm = static_cast<std::int64_t>(random_.below(201)) - 100;
  }

  void learn(std::size_t i) {
    auto alive = std::set<node_id>{};
    for (const auto& x : nodes_)
      if (x.is_alive)
        alive.insert(x.id);
    nodes_[i].core->fronts_are(nodes_[i].id, alive);
  }

  void tell_all(duration earliest, duration latest) {
    for (std::size_t i = 0; i < nodes_.size(); ++i)
      on(i, random_.between(earliest, latest), [this, i] { learn(i); });
  }

  [[nodiscard]] time_point clock_of(std::size_t i) const {
    const auto& x = nodes_[i];
    return time_point{x.clock_offset + now_ + now_ * x.clock_drift_ppm / 1'000'000};
  }

  /// Runs `action` after `delay`, or when the node continues.
  void on(std::size_t i, duration delay, const std::function<void()>& action) {
    at(now_ + delay, [this, i, action] {
      if (nodes_[i].paused_until > now_)
        on(i, nodes_[i].paused_until - now_, action);
      else if (nodes_[i].is_alive)
        action();
    });
  }

  void transmit(std::size_t to, const std::function<void()>& arrive) {
    if (!random_.chance(loss_ratio))
      on(to, random_.between(delay_min, delay_max), arrive);
  }

  void request(std::size_t i, limit_key key) {
    i %= nodes_.size();
    while (!nodes_[i].is_alive || nodes_[i].paused_until > now_)
      i = (i + 1) % nodes_.size();
    ++request_count;
    auto out = limiter::output{};
    const auto outcome = nodes_[i].core->request(key, clock_of(i), out);
    perform(i, out);
    if (outcome.verdict)
      return note(i, key, *outcome.verdict);
    nodes_[i].waiting[outcome.waits_as] = key;
    // The microseconds allow for a slow clock.
    on(i, limiter::wait_max + std::chrono::microseconds{5}, [this, i, outcome] {
      perform(i, nodes_[i].core->tick(clock_of(i)));
      if (nodes_[i].waiting.contains(outcome.waits_as))
        FAIL("a request waits for longer than wait_max");
    });
  }

  void perform(std::size_t i, const limiter::output& out) {
    for (const auto& each : out.questions) {
      ++question_count;
      const auto to = static_cast<std::size_t>(
        std::ranges::find(nodes_, each.first, &node::id) - nodes_.begin());
      transmit(to, [this, i, to, question = each.second] {
        transmit(
          i, [this, i, to, answer = nodes_[to].core->asked(question, clock_of(to))] {
            perform(i, nodes_[i].core->answered(nodes_[to].id, answer, clock_of(i)));
          });
      });
    }
    for (const auto& [ticket, verdict] : out.verdicts) {
      note(i, nodes_[i].waiting.at(ticket), verdict);
      nodes_[i].waiting.erase(ticket);
    }
  }

  void note(std::size_t i, limit_key key, const limit_verdict& x) {
    if (x.is_admitted) {
      admitted[key].push_back(now_);
      ++admitted_by_node[i];
    } else {
      ++refused_count;
      if (x.retry_after <= duration{0})
        FAIL("a refusal does not say how long to wait");
    }
  }

  limit_rule rule_;
  random_source random_;
  duration now_{};
  std::deque<node> nodes_;
  std::multimap<duration, std::function<void()>> events_;
};

/// The fewest and the most of the sorted `times` in any window of `length` before `end`.
inline std::pair<std::ptrdiff_t, std::ptrdiff_t>
counts_in_windows(const std::vector<duration>& times, duration length, duration end) {
  const auto count_from = [&](duration begin) {
    return std::ranges::lower_bound(times, begin + length)
           - std::ranges::lower_bound(times, begin);
  };
  auto result = std::pair{count_from({}), count_from({})};
  for (const auto x : times)
    if (x + length < end)
      result = {
        std::min(result.first, count_from(x + duration{1})),
        std::max(result.second, count_from(x))};
  return result;
}

/// By how many requests the worst interval, of any length, exceeds the rate.
inline double excess_of(const std::vector<duration>& times, const limit_rate& rate) {
  auto result = 0.0;
  auto level = 0.0;
  auto last = duration{};
  for (const auto x : times) {
    const auto seconds
      = std::chrono::duration<double>{x - std::exchange(last, x)}.count();
    level = std::max(0.0, level - seconds * rate.per_second()) + 1;
    result = std::max(result, level);
  }
  return result;
}

} // namespace troupe::router
