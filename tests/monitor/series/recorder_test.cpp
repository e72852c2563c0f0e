#include "monitor/series/recorder.hpp"

#include <chrono>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

constexpr auto inventory = "mall.Inventory";

struct recorder_fixture {
  void call(duration took) {
    calls.record(took);
    now += took;
  }

  recorded_minute end_minute() { return end_minute_after(60s); }
  recorded_minute end_minute_after(duration x) {
    pass(x);
    REQUIRE(recorder.is_over(wall));
    return recorder.end_minute(metrics.snapshot(), load, now, wall);
  }
  void pass(duration x) {
    now += x;
    wall += x;
  }

  static figure found(const series_row& row, const figure_key& key) {
    const auto i = row.all.find(key);
    return i == row.all.end() ? figure{} : i->second;
  }

  metrics_registry metrics;
  histogram& calls = metrics.make_histogram(
    "troupe_router_caller_call_seconds", "",
    {{"service", inventory}, {"method", "Order"}});
  counter& errors = metrics.make_counter(
    "troupe_router_caller_errors_total", "",
    {{"service", inventory}, {"method", "Order"}, {"code", "busy"}});
  gauge& clients = metrics.make_gauge("troupe_router_resp_connections", "");
  node_load load;
  time_point now;
  wall_point wall{10h};
  series_recorder recorder{now, wall};
};

const auto calls_of_method = figure_key{measure::caller_time, "Order"};
const auto calls_of_service = figure_key{measure::caller_time, inventory};

} // namespace

TEST_CASE_FIXTURE(
  recorder_fixture, "series_recorder: a minute has what was added in it") {
  call(1ms);
  call(1ms);
  errors.add(3);
  const auto first = end_minute();
  CHECK(first.number == 600);
  const auto& methods = first.groups.at(inventory).minute;
  CHECK(found(methods, calls_of_method).count() == 2);
  CHECK(found(methods, calls_of_method).sum == 2'000'000);
  CHECK(found(methods, {measure::caller_errors, "Order", "busy"}).sum == 3);
  CHECK(found(first.groups.at("").minute, calls_of_service).count() == 2);

  call(1ms);
  const auto second = end_minute();
  CHECK(found(second.groups.at(inventory).minute, calls_of_method).count() == 1);
}

TEST_CASE_FIXTURE(recorder_fixture, "series_recorder: an idle minute has only the node") {
  const auto idle = end_minute();
  CHECK(idle.groups.size() == 1);
  CHECK(idle.groups.at("").minute.all.empty());
  CHECK(idle.groups.at("").minute.covered_ms == 60'000);
}

TEST_CASE_FIXTURE(
  recorder_fixture, "series_recorder: an hour is the sum of its minutes") {
  for (auto minute = 0; minute < 60; ++minute) {
    call(1ms);
    CHECK(
      found(end_minute().groups.at(inventory).hour, calls_of_method).count()
      == static_cast<std::uint64_t>(minute + 1));
  }
  call(1ms);
  CHECK(found(end_minute().groups.at(inventory).hour, calls_of_method).count() == 1);
}

TEST_CASE_FIXTURE(recorder_fixture, "series_recorder: the last minute may be short") {
  call(1ms);
  pass(20s);
  const auto last = recorder.finish(metrics.snapshot(), load, now);
  CHECK(last.number == 600);
  CHECK(found(last.groups.at("").minute, calls_of_service).count() == 1);
  CHECK(last.groups.at("").minute.covered_ms == 20'001);
}

TEST_CASE_FIXTURE(
  recorder_fixture, "series_recorder: a clock that goes back loses nothing") {
  call(1ms);
  static_cast<void>(end_minute());
  wall -= 5min;
  call(1ms);
  CHECK_FALSE(recorder.is_over(wall));
  CHECK(recorder.time_left(wall) == 1min);
  call(1ms);
  const auto next = end_minute_after(6min);
  CHECK(next.number == 601);
  CHECK(found(next.groups.at("").minute, calls_of_service).count() == 2);
}

TEST_CASE_FIXTURE(
  recorder_fixture, "series_recorder: a clock that was hours ahead is corrected") {
  call(1ms);
  wall -= 8h;
  REQUIRE(recorder.is_over(wall));
  CHECK(end_minute_after(1s).number == 600);
  call(1ms);
  const auto next = end_minute();
  CHECK(next.number == 120);
  CHECK(found(next.groups.at("").minute, calls_of_service).count() == 1);
}

TEST_CASE_FIXTURE(recorder_fixture, "series_recorder: levels count with their time") {
  clients.set(7);
  load = {{.cpu_ns = 30'000'000'000, .memory_bytes = 1'000}, {{"3", 5}}};
  const auto row = end_minute().groups.at("").minute;
  CHECK(found(row, {measure::redis_connections}).sum == 7 * 60'000);
  CHECK(found(row, {measure::memory}).sum == 1'000 * 60'000);
  CHECK(found(row, {measure::lag, "3"}).sum == 5 * 60'000);
  CHECK(found(row, {measure::cpu}).sum == 30'000'000'000);
  CHECK(found(end_minute().groups.at("").minute, {measure::cpu}).sum == 0);
}

} // namespace troupe::monitor
