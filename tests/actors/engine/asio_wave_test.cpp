// How data loops wake each other.

#include "actors/engine/asio_loop.hpp"
#include "actors/engine/asio_wave.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <future>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::actors {

namespace {

using namespace std::chrono_literals;

struct four_data_loops {
  static constexpr auto count = std::size_t{4};

  [[nodiscard]] bool is_done() const {
    return ended.wait_for(30s) == std::future_status::ready;
  }

  /// Only a loop that sleeps joins a wave.
  void begin_when_idle(const event_loop::task& what) const {
    loops.of_node().post([this, what] { loops.of_node().when_idle(what, 30s); });
  }

  void pass_on(std::size_t from, std::size_t left) {
    if (left == 0) {
      if (--chain_count == 0)
        done.set_value();
      return;
    }
    const auto to = (from + 1 + left % (count - 1)) % count;
    loops.of_data(to).post([this, from, to, left, number = sent.at(from).at(to)++] {
      if (received.at(from).at(to)++ != number)
        is_wrong = true;
      pass_on(to, left - 1);
    });
  }

  std::array<std::array<int, count>, count> sent{};
  std::array<std::array<int, count>, count> received{};
  std::atomic<std::size_t> chain_count = 0;
  std::atomic<bool> is_wrong = false;
  std::promise<void> done;
  std::shared_future<void> ended = done.get_future();
  event_loops loops{count + 1, count};
};

} // namespace

TEST_CASE_FIXTURE(four_data_loops, "wave: mail waits for all members, or the deadline") {
  auto* a = &loops.of_data(0);
  auto* b = &loops.of_data(1);
  const auto now = wave::clock::time_point{1h};
  auto x = wave{};
  for (auto* receiver : {a, b, a})
    x.hold_mail_of(receiver);
  CHECK((x.mail_due() <= now));
  CHECK(x.take_receivers() == std::vector{a, b});
  x.begin({a, b}, now);
  CHECK((x.mail_due() == wave::clock::time_point::max()));
  x.hold_mail_of(b);
  CHECK(x.leave(a));
  CHECK_FALSE(x.leave(a));
  CHECK((x.mail_due() == now + wave::length_max));
  CHECK(x.leave(b));
  CHECK((x.mail_due() <= now));
}

TEST_CASE_FIXTURE(four_data_loops, "wave: a loop wakes once for the mail of a function") {
  begin_when_idle([this] {
    loops.of_data(1).post([this] { is_wrong = chain_count == 0; });
    std::this_thread::sleep_for(20ms);
    ++chain_count;
    loops.of_data(1).post([this] { done.set_value(); });
  });
  REQUIRE(is_done());
  CHECK_FALSE(is_wrong);
}

TEST_CASE_FIXTURE(four_data_loops, "wave: a member that is held up stops no other") {
  const auto finish = [this] { done.set_value(); };
  auto step = event_loop::task{};
  SUBCASE("mail") {
    step = [this, finish] { loops.of_data(3).post(finish); };
  }
  SUBCASE("a round of the log") {
    step = [this, finish, due = wave::clock::now() + wave::length_max] {
      loops.of_data(2).after_wave([this, finish, due] {
        is_wrong = wave::clock::now() < due;
        finish();
      });
    };
  }
  begin_when_idle([this, step] {
    loops.of_data(1).post([until = ended] { until.wait_for(40s); });
    loops.of_data(2).post(step);
  });
  REQUIRE(is_done());
  CHECK_FALSE(is_wrong);
}

TEST_CASE_FIXTURE(four_data_loops, "wave: mail keeps its order, and none is lost") {
  auto chains = std::size_t{0};
  SUBCASE("one at a time") { chains = 1; }
  SUBCASE("many") { chains = 9; }
  chain_count = chains;
  for (auto i = std::size_t{0}; i < chains; ++i)
    loops.of_data(i % count).post([this, i] { pass_on(i % count, 1'000 + i); });
  REQUIRE(is_done());
  CHECK_FALSE(is_wrong);
}

} // namespace troupe::actors
