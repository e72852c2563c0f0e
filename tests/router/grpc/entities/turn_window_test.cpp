#include "router/grpc/entities/turn_window.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>

#include <doctest/doctest.h>

namespace troupe::router::grpc {

namespace {

using namespace std::chrono_literals;

/// A worker with one thread, whose window is always full.
struct busy_worker {
  void run(int count, duration each, duration round_trip) {
    for (; count > 0; --count) {
      while (window.has_room()) {
        free_at = std::max(free_at, now + round_trip) + each;
        answers_at.push_back(free_at);
        window.sent(++sent, 100, now);
      }
      now = answers_at.front();
      answers_at.pop_front();
      window.begun(++begun, now);
    }
  }

  turn_window window;
  time_point now;
  time_point free_at;
  std::deque<time_point> answers_at;
  std::uint32_t sent = 0;
  std::uint32_t begun = 0;
};

} // namespace

TEST_CASE_FIXTURE(busy_worker, "turn_window: follows the time for which methods block") {
  run(1'000, 50us, 100us);
  CHECK(window.limit() == 256);
  run(550, 40ms, 100us);
  CHECK(window.limit() == 2);
  run(1'000, 50us, 100us);
  CHECK(window.limit() == 256);
}

TEST_CASE_FIXTURE(busy_worker, "turn_window: a distant worker gets a wide one") {
  SUBCASE("from the start") {}
  SUBCASE("after a change of its route") { run(1'000, 50us, 100us); }
  run(3'000, 50us, 300ms);
  CHECK(window.limit() == 256);
}

TEST_CASE("turn_window: large chains fill it sooner") {
  auto window = turn_window{};
  for (auto id = std::uint32_t{1}; id <= 4; ++id)
    window.sent(id, std::size_t{4} << 20U, {});
  CHECK(!window.has_room());
  window.begun(1, {});
  CHECK(window.has_room());
}

} // namespace troupe::router::grpc
