#include "router/actors/jobs/schedule.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::jobs;
using namespace std::chrono_literals;
using std::chrono::days;
using std::chrono::sys_days;

namespace {

schedule by(std::string_view expression, const std::string& zone = {}) {
  auto known = time_zones{};
  const auto where = known.find(zone);
  REQUIRE(where);
  const auto when = cron_expression::parse(expression);
  REQUIRE(when);
  return schedule::by(*when, *where);
}

wall_point utc(sys_days day, duration time = {}) {
  return wall_point{day.time_since_epoch()} + time;
}

std::vector<wall_point>
due_between(const schedule& what, wall_point begin, wall_point end) {
  auto result = std::vector<wall_point>{};
  for (auto next = what.next_after(begin); next && *next < end;
       next = what.next_after(*next))
    result.push_back(*next);
  return result;
}

constexpr auto berlin = "Europe/Berlin";
constexpr auto to_summer = sys_days{2024y / 3 / 31}; // At 01:00 UTC.
constexpr auto to_winter = sys_days{2024y / 10 / 27};

} // namespace

TEST_CASE("schedule: a time of the day comes once a day when clocks change") {
  const auto night = by("30 2 * * *", berlin);
  CHECK(
    due_between(night, utc(to_summer - days{1}, 12h), utc(to_summer + days{1}, 12h))
    == std::vector{utc(to_summer, 1h), utc(to_summer + days{1}, 30min)});
  CHECK(
    due_between(night, utc(to_winter - days{1}, 12h), utc(to_winter + days{1}, 12h))
    == std::vector{utc(to_winter, 30min), utc(to_winter + days{1}, 1h + 30min)});
  // Both times are skipped, and due at the same moment.
  CHECK(
    due_between(by("0,30 2 * * *", berlin), utc(to_summer), utc(to_summer, 12h))
    == std::vector{utc(to_summer, 1h)});
}

TEST_CASE("schedule: a frequency follows the time that passes") {
  for (const auto day : {to_summer, to_winter}) {
    const auto due = due_between(by("*/5 * * * *", berlin), utc(day), utc(day, 4h));
    REQUIRE(due.size() == 47);
    for (std::size_t i = 0; i < due.size(); ++i)
      CHECK(due[i] == utc(day, (i + 1) * 5min));
  }
  const auto twice
    = due_between(by("30 */2 * * *", berlin), utc(to_winter), utc(to_winter, 3h));
  CHECK(twice == std::vector{utc(to_winter, 30min), utc(to_winter, 1h + 30min)});
}

TEST_CASE("schedule: intervals and single times") {
  const auto start = utc(to_summer, 7s);
  const auto often = schedule::every(90s, start);
  CHECK(often.next_after(start - 1h) == start);
  CHECK(often.next_after(start) == start + 90s);
  CHECK(often.next_after(start + 91s) == start + 180s);
  const auto once = schedule::once(start);
  CHECK(once.next_after(start - 1ns) == start);
  CHECK_FALSE(once.next_after(start));
}

TEST_CASE("schedule: missed runs happen at once, together, or never") {
  const auto each_minute = by("* * * * *");
  const auto due = utc(to_summer);
  const auto step = [&](missed_runs how, duration late, duration punctual = 1min) {
    return step_at(each_minute, due, due + late, how, punctual);
  };
  for (const auto how : {missed_runs::fire_now, missed_runs::coalesce, missed_runs::skip})
    CHECK(step(how, 59s) == due_step{due, due + 1min});
  CHECK(step(missed_runs::fire_now, 24h) == due_step{due, due + 1min});
  CHECK(step(missed_runs::coalesce, 24h + 1s) == due_step{due + 24h, due + 24h + 1min});
  CHECK(step(missed_runs::skip, 24h + 1s) == due_step{due + 24h, due + 24h + 1min});
  CHECK(
    step(missed_runs::skip, 24h + 1s, 0s) == due_step{std::nullopt, due + 24h + 1min});
  const auto once
    = step_at(schedule::once(due), due, due + 1h, missed_runs::coalesce, 1min);
  CHECK(once == due_step{due, std::nullopt});
}

TEST_CASE("schedule: the last of millions of missed runs is found quickly") {
  const auto start = utc(to_summer);
  const auto often = schedule::every(1s, start);
  CHECK(often.last_until(start, start + 1'000 * 24h + 500ms) == start + 1'000 * 24h);
  const auto january = by("* * * 1 *");
  const auto december = utc(sys_days{2024y / 12 / 5});
  CHECK(
    january.last_until(utc(sys_days{2024y / 1 / 1}), december)
    == utc(sys_days{2024y / 2 / 1}) - 1min);
}

TEST_CASE("schedule: a stored interval that leads beyond all times is never due") {
  const auto start = utc(to_summer);
  CHECK_FALSE(schedule::every(days{100'000}, start).next_after(start));
}
