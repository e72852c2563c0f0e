#include "router/grpc/client/call_gate.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router::grpc {

namespace {

using namespace std::chrono_literals;

/// Calls with a deadline of one second, at a fixed rate.
struct gated_server {
  /// @param answer_at Says when a call that is sent now will be answered.
  void
  offer(duration gap, duration length, const std::function<time_point()>& answer_at) {
    completed = 0;
    refused = 0;
    for (const auto end = now + length; now < end; advance_to(now + gap)) {
      const auto deadline = now + 1s;
      const auto then = [this, deadline, answer_at](const error& why) {
        if (why)
          ++refused;
        else
          ends.emplace(std::min(answer_at(), deadline), sent_call{now, deadline});
      };
      if (gate.enter())
        then({});
      else if (const auto why = gate.wait({deadline}, then, now))
        then(why);
    }
  }

  void advance_to(time_point then) {
    while (!ends.empty() && ends.begin()->first <= then) {
      const auto next = ends.extract(ends.begin());
      now = next.key();
      completed += now < next.mapped().deadline ? 1 : 0;
      gate.ended(next.mapped().at, next.mapped().deadline, now);
    }
    now = then;
  }

  /// One thread that also runs the calls that have timed out.
  std::function<time_point()> blocking(duration each) {
    return [this, each] { return free_at = std::max(free_at, now) + each; };
  }
  std::function<time_point()> awaiting(duration each) {
    return [this, each] { return now + each; };
  }

  struct sent_call {
    time_point at;
    time_point deadline;
  };

  call_gate gate;
  time_point now = time_point{} + 1h;
  time_point free_at;
  std::multimap<time_point, sent_call> ends;
  int completed = 0;
  int refused = 0;
};

} // namespace

TEST_CASE_FIXTURE(gated_server, "call_gate: an overloaded server keeps its capacity") {
  offer(10ms, 20s, blocking(40ms));
  offer(10ms, 40s, blocking(40ms));
  CHECK(completed > 900);
  offer(100ms, 20s, blocking(1ms));
  CHECK(!gate.limit());
}

TEST_CASE_FIXTURE(gated_server, "call_gate: a collapse is noticed within two deadlines") {
  offer(10ms, 1'800ms, blocking(40ms));
  CHECK(gate.limit());
}

TEST_CASE_FIXTURE(gated_server, "call_gate: methods that await have no limit") {
  SUBCASE("slow ones") { offer(1ms, 10s, awaiting(900ms)); }
  SUBCASE("most hang, and the others are quick") {
    auto count = 0;
    offer(1ms, 10s, [&] { return now + (++count % 10 == 0 ? 1ms : 1min); });
  }
  CHECK(refused == 0);
  CHECK(!gate.limit());
}

TEST_CASE_FIXTURE(gated_server, "call_gate: the limit opens again after an outage") {
  offer(5ms, 10s, awaiting(1min));
  REQUIRE(gate.limit() == 2);
  SUBCASE("for a quick method within two seconds") {
    offer(5ms, 2s, awaiting(50ms));
    offer(5ms, 5s, awaiting(50ms));
  }
  SUBCASE("for a slow method") {
    offer(5ms, 15s, awaiting(700ms));
    offer(5ms, 5s, awaiting(700ms));
  }
  SUBCASE("for a slow method that sometimes hangs") {
    const auto answer_at = [this, count = std::make_shared<int>()] {
      return now + (++*count % 30 == 0 ? 1min : 700ms);
    };
    offer(5ms, 20s, answer_at);
    offer(5ms, 5s, answer_at);
  }
  CHECK(refused == 0);
}

TEST_CASE("backlog: messages get every fourth place") {
  auto queue = backlog{};
  auto order = std::string{};
  for (const auto x : std::string{"mmmccccccc"})
    REQUIRE(
      !queue.add({time_point{1s}, x == 'm'}, [&, x](const error&) { order += x; }, {}));
  while (!queue.empty())
    queue.take({}).then({});
  CHECK(order == "cccmcccmcm");
}

TEST_CASE("backlog: a resumed call goes first, and a message gives up soon") {
  auto queue = backlog{};
  auto order = std::string{};
  const auto add = [&](char name, const wait_terms& terms) {
    REQUIRE(!queue.add(terms, [&order, name](const error&) { order += name; }, {}));
  };
  add('c', {.deadline = time_point{1s}});
  add('m', {.deadline = time_point{10s}, .is_message = true});
  add('r', {.deadline = time_point{1s}, .is_resumed = true});
  queue.take({}).then({});
  for (const auto& x : queue.take_overdue(time_point{600ms}))
    x.then(x.why);
  CHECK(order == "rm");
}

TEST_CASE("backlog: a pause of the server is not taken for its pace") {
  auto queue = backlog{};
  for (auto i = 0; i < 40; ++i)
    REQUIRE(!queue.add({time_point{1s}}, [](auto) {}, {}));
  const auto now = time_point{500ms};
  for (auto i = 0; i < 2; ++i)
    REQUIRE(!queue.take(now).why);
  CHECK(!queue.add(
    {now + 1s}, [](auto) {}, now));
}

TEST_CASE("backlog: refuses on arrival what the queue would not reach in time") {
  auto queue = backlog{};
  auto now = time_point{};
  const auto add = [&](duration left) {
    return queue.add(
      {now + left}, [](auto) {}, now);
  };
  for (auto i = 0; i < 40; ++i)
    REQUIRE(!add(1min));
  for (auto i = 0; i < 10; ++i)
    REQUIRE(!queue.take(now += 40ms).why);
  CHECK(add(1s) == ec::busy);
  CHECK(!add(2s));
}

} // namespace troupe::router::grpc
