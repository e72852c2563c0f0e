// How the node's loop finds that all data loops are idle.

#include "actors/engine/asio_loop.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <thread>

#include <boost/asio/post.hpp>
#include <doctest/doctest.h>

namespace troupe::actors {

namespace {

using namespace std::chrono_literals;

struct two_data_loops {
  ~two_data_loops() { is_busy = false; }

  /// Gives the loop an event in each turn, as busy sockets do.
  void keep_busy(event_loop& loop) {
    boost::asio::post(loop.sockets(), [this, &loop] {
      if (is_busy)
        loop.post([this, &loop] { keep_busy(loop); });
    });
  }

  void make_busy(event_loop& loop) {
    loop.run_and_settle([&] { keep_busy(loop); });
  }

  /// Returns when the loop is within a function that lasts as long as `is_busy`.
  void hold_up(event_loop& loop) {
    loop.post([this] {
      held.set_value();
      while (is_busy)
        std::this_thread::sleep_for(1ms);
    });
    REQUIRE(held.get_future().wait_for(30s) == std::future_status::ready);
  }

  void await_idle(std::chrono::milliseconds at_most) {
    loops.of_node().post([this, at_most] {
      loops.of_node().when_idle([this] { done.set_value(); }, at_most);
    });
  }

  [[nodiscard]] bool is_done_within(std::chrono::milliseconds time) const {
    return ended.wait_for(time) == std::future_status::ready;
  }

  std::atomic<bool> is_busy = true;
  std::promise<void> held;
  std::promise<void> done;
  std::future<void> ended = done.get_future();
  event_loops loops{3, 2};
};

} // namespace

TEST_CASE_FIXTURE(two_data_loops, "event_loop: a function waits until all are idle") {
  SUBCASE("the node's loop is busy") { make_busy(loops.of_node()); }
  SUBCASE("another one is busy") { hold_up(loops.of_data(1)); }
  SUBCASE("another one is busy, and sockets have woken it before") {
    for (auto i = 0; i < 5; ++i) {
      boost::asio::post(loops.of_data(1).sockets(), [] {});
      std::this_thread::sleep_for(10ms);
    }
    hold_up(loops.of_data(1));
  }
  await_idle(1h);
  CHECK_FALSE(is_done_within(100ms));
  is_busy = false;
  CHECK(is_done_within(30s));
}

TEST_CASE_FIXTURE(two_data_loops, "event_loop: the wait for idle loops has an end") {
  SUBCASE("the node's loop is busy") { make_busy(loops.of_node()); }
  SUBCASE("another one is busy") { hold_up(loops.of_data(1)); }
  await_idle(5ms);
  CHECK(is_done_within(30s));
}

} // namespace troupe::actors
