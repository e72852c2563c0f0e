#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/outbox/outgoing_message.hpp"
#include "router/actors/timers/timer_queue.hpp"
#include "router/actors/timers/timer_rows.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace std::chrono_literals;

namespace {

struct timer_fixture {
  timer_queue queue;
  time_point now{1h};
  wall_point wall{1'000ms};

  static std::string key_at(std::uint64_t due_ms) {
    return first_timer_key(due_ms) + "12345678" + state_key({"a.B", "x"});
  }
  static storage::row_page
  page_of(const std::vector<std::uint64_t>& times, std::size_t bytes = 2) {
    auto result = storage::row_page{};
    for (const auto x : times)
      result.rows.push_back({{slot{1}, key_at(x)}, {0, 7, 0, std::string(bytes, 'm')}});
    return result;
  }

  /// Slot 1 is being read, from the time 900.
  void begin() {
    queue.found(slot{1}, key_at(900));
    REQUIRE(queue.tick(now, wall).scans.size() == 1);
  }
};

} // namespace

TEST_CASE_FIXTURE(
  timer_fixture, "timer_queue: waiting timers cost an entry for each slot") {
  for (auto i = 0U; i < 100'000; ++i)
    queue.found(slot{static_cast<std::uint16_t>(i % 100)}, first_timer_key(200'000 - i));
  CHECK(queue.size() == 100);
  CHECK(queue.tick(now, wall).scans.empty());
  CHECK(queue.wait(now, wall) == duration{99'001ms});
  const auto out = queue.tick(now, wall + 99'001ms);
  REQUIRE(out.scans.size() == 1);
  CHECK(out.scans[0].in == slot{99});
  CHECK(out.scans[0].what.from == first_timer_key(100'001));
  CHECK(queue.tick(now, wall + 1h).scans.size() == timer_queue::under_way_max - 1);
  CHECK(!queue.wait(now, wall + 1h));
}

TEST_CASE_FIXTURE(
  timer_fixture, "timer_queue: due rows become messages, and others wait") {
  begin();
  const auto out = queue.scanned(slot{1}, page_of({900, 1'000, 1'001}), now, wall);
  REQUIRE(out.writes.size() == 1);
  CHECK(out.writes[0].due_ms == std::vector<std::uint64_t>{900, 1'000});
  CHECK(out.writes[0].what.when.size() == 2);
  CHECK(out.writes[0].what.effects.at(1).key.starts_with(state_key({"a.B", "x"}) + "w"));
  CHECK(
    out.writes[0].what.effects.at(1).value->bytes
    == with_time("m", out.writes[0].due_ms.at(0)));
  CHECK(queue.written(slot{1}, now, wall).scans.empty());
  CHECK(queue.wait(now, wall) == duration{1ms});
}

TEST_CASE_FIXTURE(
  timer_fixture, "timer_queue: a write is bounded, and the rest follows") {
  begin();
  const auto out = queue.scanned(slot{1}, page_of({900, 901}, 300'000), now, wall);
  CHECK(out.writes.at(0).due_ms.size() == 1);
  CHECK(queue.written(slot{1}, now, wall).scans.at(0).what.from == first_timer_key(901));
  auto shortened = storage::row_page{};
  shortened.next = storage::scan_place{slot{1}, key_at(950)};
  CHECK(
    queue.scanned(slot{1}, shortened, now, wall).scans.at(0).what.from
    == first_timer_key(950));
}

TEST_CASE_FIXTURE(
  timer_fixture, "timer_queue: a timer that is set during a read is not lost") {
  begin();
  queue.found(slot{1}, key_at(800));
  CHECK(queue.tick(now, wall).scans.empty());
  CHECK(
    queue.scanned(slot{1}, {}, now, wall).scans.at(0).what.from == first_timer_key(800));
}

TEST_CASE_FIXTURE(
  timer_fixture, "timer_queue: a refusal is repeated at once, a failure later") {
  begin();
  static_cast<void>(queue.scanned(slot{1}, page_of({900}), now, wall));
  CHECK(queue.refused(slot{1}, now, wall).scans.at(0).what.from == first_timer_key(900));
  CHECK(queue.failed(slot{1}, now, wall).scans.empty());
  const auto pause = queue.wait(now, wall).value();
  CHECK(pause > duration::zero());
  CHECK(queue.tick(now + pause, wall).scans.size() == 1);
}

TEST_CASE_FIXTURE(timer_fixture, "timer_queue: slots that have moved are forgotten") {
  begin();
  queue.found(slot{2}, key_at(5'000));
  queue.keep_only([](slot) { return false; });
  CHECK(queue.scanned(slot{1}, page_of({2'000}), now, wall).writes.empty());
  CHECK(!queue.wait(now, wall));
}
