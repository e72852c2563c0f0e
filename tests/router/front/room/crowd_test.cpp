// A crowd at three machines, in virtual time. The storage is one register, which is slow, loses
// answers, and stalls during an election. The clocks of the nodes differ.
#include "router/front/room/machine.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

constexpr auto crowd_rate = std::uint32_t{500};
constexpr auto crowd_opens = duration{15s};
constexpr auto crowd_wall = wall_point{1000h};

struct crowd_node {
  std::optional<room_machine> machine{};
  std::uint64_t life = 0;
  duration boot{};
  duration skew{}; // Of the wall clock.
  std::int64_t drift_ppm = 0;
  duration paused_until{};
  duration wake_at = duration::max();
  std::map<std::uint64_t, std::size_t> held{}; // The visitor of each request.
};

struct crowd_visitor {
  std::string ticket{};
  std::uint64_t place = 0;
  duration came{};
  duration numbered{};
  std::optional<duration> admitted{};
  bool drops_cookies = false; // It sends one request.
};

class crowd_world {
public:
  crowd_world(
    std::uint64_t seed, std::size_t count, bool opens_later, std::uint64_t active_max = 0)
      : visitors(count), random_{seed} {
    rule_.admit = {crowd_rate};
    rule_.active_max = active_max;
    rule_.return_within = 30s;
    if (opens_later)
      rule_.opens = crowd_wall + crowd_opens;
    for (auto& node : nodes_)
      start(node);
    // They come twice as fast as they are admitted, so the line never runs empty.
    for (std::size_t i = 0; i < count; ++i) {
      const auto spread
        = duration{1s} * static_cast<std::int64_t>(count) / (2 * crowd_rate);
      visitors[i].came = 1s + (i < 2'000 ? 0s : random_.between(0s, spread));
      after(visitors[i].came, [this, i] { visit(i); });
    }
  }

  /// The node had the master of the catalog, and returns later with other clocks.
  void kill_at(duration time) {
    auto& node = nodes_.at(random_.below(3));
    const auto election = random_.between(1s, 2500ms);
    after(time, [this, &node, election] {
      node.machine.reset();
      ++node.life;
      stalled_until_ = now_ + election;
      for (const auto& x : std::exchange(node.held, {}))
        after(100ms, [this, i = x.second] { visit(i); });
    });
    after(time + 6s, [this, &node] { start(node); });
  }

  void pause_at(duration time) {
    auto& node = nodes_.at(random_.below(3));
    after(time, [this, &node] { node.paused_until = now_ + 3s; });
  }

  /// The catalog has no majority for so long.
  void stall_at(duration time, duration length) {
    after(time, [this, length] { stalled_until_ = now_ + length; });
  }

  void run() {
    while (admitted_count_ < visitors.size() && now_ < 5min) {
      auto next = events_.extract(events_.begin());
      now_ = next.key();
      next.mapped()();
    }
  }

  /// By the rate alone, from the write that has called the first place.
  [[nodiscard]] duration turn_of(std::uint64_t place) const {
    const auto later
      = std::max<std::int64_t>(0, static_cast<std::int64_t>(place) - crowd_rate);
    return *first_call_ + duration{1s} * later / crowd_rate;
  }

  [[nodiscard]] room_line record() const { return decode_line(record_).value(); }

  std::vector<crowd_visitor> visitors;
  double loss = 0; ///< Of the requests to the storage, and of its answers.

private:
  using event = std::function<room_machine::output(room_machine&, const room_moment&)>;

  void after(duration delay, std::function<void()> x) {
    events_.emplace(now_ + delay, std::move(x));
  }

  [[nodiscard]] room_moment moment_of(const crowd_node& x) const {
    return {
      time_point{x.boot + now_ + now_ * x.drift_ppm / 1'000'000},
      crowd_wall + now_ + x.skew};
  }

  void start(crowd_node& x) {
    x.machine.emplace(rule_, random_.fork());
    x.boot = random_.between(0s, 100h);
    x.skew = random_.between(0ms, 600ms) - 300ms;
    if (first_call_) // No wall clock matters to a line that moves.
      x.skew += random_.chance(0.5) ? 1h : -1h;
    x.drift_ppm = static_cast<std::int64_t>(random_.below(1'000)) - 500;
    x.wake_at = duration::max();
    tell(x, x.life, 0s, tick);
  }

  static room_machine::output tick(room_machine& x, const room_moment& at) {
    return x.tick(at);
  }
  static room_machine::output fail(room_machine& x, const room_moment& at) {
    return x.failed(at);
  }

  void tell(crowd_node& node, std::uint64_t life, duration delay, const event& x) {
    after(delay, [this, &node, life, x] {
      if (node.life != life)
        return;
      if (node.paused_until > now_)
        return tell(node, life, node.paused_until - now_, x);
      perform(node, x(*node.machine, moment_of(node)));
    });
  }

  void perform(crowd_node& node, const room_machine::output& out) {
    for (const auto& x : out.answers)
      take(node.held.extract(x.request).mapped(), x.decision);
    if (out.read)
      ask_storage(node, [this] { return read(); });
    if (out.put)
      ask_storage(node, [this, put = *out.put] { return write(put); });
    if (out.wake_at == time_point::max())
      return;
    const auto delay = std::max(out.wake_at - moment_of(node).now, duration{0}) + 1ms;
    if (node.wake_at > now_ && node.wake_at <= now_ + delay)
      return;
    node.wake_at = now_ + delay;
    tell(node, node.life, delay, tick);
  }

  void ask_storage(crowd_node& node, const std::function<event()>& execute) {
    if (random_.chance(loss))
      return tell(node, node.life, 200ms, fail);
    const auto delay
      = std::max(stalled_until_ - now_, duration{0}) + random_.between(1ms, 8ms);
    after(delay, [this, &node, life = node.life, execute] {
      const auto reply = execute();
      if (random_.chance(loss))
        return tell(node, life, 200ms, fail);
      tell(node, life, random_.between(1ms, 8ms), reply);
    });
  }

  event read() {
    const auto blank = room_line{.secret = std::to_string(random_())};
    const auto line = version_ == 0 ? std::optional{blank} : decode_line(record_);
    REQUIRE(line);
    return [line = *line, version = version_](room_machine& x, const room_moment& at) {
      return x.seen(version, line, at);
    };
  }

  event write(const room_machine::write& put) {
    if (put.expected != version_)
      return [](room_machine& x, const room_moment& at) { return x.lost(at); };
    record_ = encode_line(put.line);
    if (!first_call_ && put.line.serving > 0)
      first_call_ = now_;
    return [version = ++version_](room_machine& x, const room_moment& at) {
      return x.written(version, at);
    };
  }

  void visit(std::size_t i) {
    auto& node = nodes_.at(random_.below(3));
    if (!node.machine || node.paused_until > now_)
      return after(20ms, [this, i] { visit(i); });
    const auto visitor = room_visitor{visitors[i].ticket};
    if (const auto decision = node.machine->decide(visitor, moment_of(node)))
      return take(i, *decision);
    node.held[*node.machine->hold(visitor, moment_of(node))] = i;
    perform(node, node.machine->tick(moment_of(node)));
  }

  void take(std::size_t i, const room_decision& x) {
    auto& visitor = visitors[i];
    if (visitor.drops_cookies)
      return;
    if (!x.ticket.empty()) {
      if (visitor.ticket.empty())
        visitor.numbered = now_;
      else if (x.outcome != room_outcome::admitted)
        FAIL("a visitor has got a second ticket");
      visitor.ticket = x.ticket;
    }
    if (x.place != 0 && visitor.place != 0 && x.place != visitor.place)
      FAIL("a visitor has lost its place");
    visitor.place = std::max(visitor.place, x.place);
    if (x.outcome == room_outcome::admitted) {
      visitor.admitted = now_;
      ++admitted_count_;
    }
    // Only a room with `active_max` cares whether visitors use their passes.
    if (visitor.admitted && rule_.active_max != 0)
      after(15s, [this, i] { visit(i); });
    if (visitor.admitted)
      return;
    const auto retry = static_cast<int>(std::clamp(x.wait_seconds, 1.0, 20.0));
    after(std::chrono::seconds{retry}, [this, i] { visit(i); });
  }

  random_source random_;
  room_rule rule_;
  std::array<crowd_node, 3> nodes_;
  std::multimap<duration, std::function<void()>> events_;
  duration now_{};
  std::string record_;
  std::uint64_t version_ = 0;
  duration stalled_until_{};
  std::optional<duration> first_call_;
  std::size_t admitted_count_ = 0;
};

std::uint64_t crowd_seed_count() {
  const auto* wanted = std::getenv("TROUPE_ROOM_SEEDS"); // NOLINT(concurrency-mt-unsafe)
  return wanted != nullptr ? std::stoull(wanted) : 2;
}

/// Also checks that all are admitted, each with a place of its own.
std::vector<crowd_visitor> by_place(const crowd_world& world) {
  auto result = world.visitors;
  std::ranges::sort(result, {}, &crowd_visitor::place);
  REQUIRE(
    std::ranges::all_of(result, [](const auto& x) { return x.admitted.has_value(); }));
  REQUIRE(std::ranges::adjacent_find(result, {}, &crowd_visitor::place) == result.end());
  return result;
}

/// @param faults When each has begun.
void check_turns(const crowd_world& world, const std::vector<duration>& faults) {
  auto earliest = duration::max();
  auto latest = duration::min();
  auto latest_in_fault = duration::min();
  for (const auto& x : by_place(world)) {
    const auto turn = world.turn_of(x.place);
    const auto is_in_fault = std::ranges::any_of(
      faults, [&](duration y) { return y - 2s < turn && turn < y + 5s; });
    auto& worst = is_in_fault ? latest_in_fault : latest;
    worst = std::max(worst, *x.admitted - turn);
    earliest = std::min(earliest, *x.admitted - turn);
  }
  CHECK(earliest / 1ms > -100);
  CHECK(latest / 1ms <= 2'000);
  CHECK(latest_in_fault / 1ms <= 5'000);
}

TEST_CASE(
  "room_machine: 20,000 visitors are admitted in order and in time, under faults") {
  for (auto seed = std::uint64_t{1}; seed <= crowd_seed_count(); ++seed) {
    CAPTURE(seed);
    auto world = crowd_world{seed, 20'000, false};
    world.loss = 0.01;
    world.kill_at(8s);
    world.pause_at(17s);
    world.kill_at(28s);
    world.run();
    check_turns(world, {8s, 17s, 28s});
    // Who comes after another has got a number stands behind that one.
    auto last_came = duration::min();
    auto overtaken_count = 0;
    for (const auto& x : by_place(world)) {
      overtaken_count += x.numbered < last_came ? 1 : 0;
      last_came = std::max(last_came, x.came);
    }
    CHECK(overtaken_count == 0);
  }
}

TEST_CASE("room_machine: all nodes agree on the draw, also if one dies at the opening") {
  for (auto seed = std::uint64_t{1}; seed <= crowd_seed_count(); ++seed) {
    CAPTURE(seed);
    auto world = crowd_world{seed, 6'000, true};
    const auto kill = crowd_opens + random_source{seed}.between(0ms, 1s) - 500ms;
    world.kill_at(kill);
    world.run();
    CHECK(world.turn_of(1) >= crowd_opens - 300ms);
    check_turns(world, {kill});
    const auto all = by_place(world);
    CHECK(all.back().place == all.size());
    const auto is_latecomer = [](const crowd_visitor& x) { return x.came > 1s; };
    CHECK(std::count_if(all.begin(), all.begin() + 600, is_latecomer) > 300);
  }
}

TEST_CASE(
  "room_machine: visitors with cookies fill a room exactly, and keep their passes") {
  for (auto seed = std::uint64_t{1}; seed <= crowd_seed_count(); ++seed) {
    CAPTURE(seed);
    auto world = crowd_world{seed, 200, false, 40};
    for (std::size_t i = 0; i < 60; ++i)
      world.visitors[i].drops_cookies = i % 3 != 0;
    auto random = random_source{seed};
    world.loss = 0.01;
    world.stall_at(random.between(10s, 40s), 45s);
    world.pause_at(random.between(5s, 120s));
    world.kill_at(random.between(90s, 130s));
    world.run();
    // Lost answers leave long runs of numbers without a visitor, so some may still be on trial.
    const auto line = world.record();
    const auto has_used_pass = [&](const crowd_visitor& x) {
      return x.admitted && !std::ranges::binary_search(line.unseen, x.place);
    };
    CHECK(
      std::ranges::count_if(world.visitors, has_used_pass) + std::ssize(line.unseen)
      == 40);
    for (const auto place : line.unseen)
      CHECK(line.end_of_pass(place) - line.at > line.terms.stay - 35s);
  }
}

} // namespace
} // namespace troupe::router
