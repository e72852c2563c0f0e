// A master whose requests take long.

#include "tests/storage/replica/replica_fixture.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;
using namespace std::chrono_literals;

namespace {

struct slow_master_fixture : replica_fixture {
  slow_master_fixture() {
    rule();
    core.watch_time([this](time_point) { return taken; });
  }

  write_request append(std::uint64_t number) {
    auto result = some_write(number);
    result.what = command{"append k " + std::to_string(number)};
    return result;
  }

  /// The numbers of the requests in the last output's records.
  [[nodiscard]] std::vector<std::uint64_t> appended() const {
    auto result = std::vector<std::uint64_t>{};
    for (const auto& x : out.append)
      result.push_back(write_in(*x).value().request.number);
    return result;
  }

  void tick_after(duration length) {
    now += length;
    tick();
  }

  duration taken = 20ms;
};

using request_numbers = std::vector<std::uint64_t>;

} // namespace

TEST_CASE_FIXTURE(slow_master_fixture, "rests: a quick batch is handled at once") {
  taken = 19ms;
  out = core.ask({append(1), append(2), append(3)}, now);
  CHECK(appended() == request_numbers{1, 2, 3});
}

TEST_CASE_FIXTURE(
  slow_master_fixture, "rests: slow requests take turns, in their order") {
  out = core.ask({append(1), append(2), append(3)}, now);
  CHECK(appended() == request_numbers{1});
  CHECK(out.wake_at <= now + 21ms);
  out = core.write(append(4), now);
  CHECK(out.append.empty());
  tick_after(20ms);
  CHECK(out.append.empty());
  tick_after(1ms);
  CHECK(appended() == request_numbers{2});
  taken = 0ms;
  tick_after(21ms);
  CHECK(appended() == request_numbers{3, 4});
  out = core.write(append(5), now);
  CHECK(appended() == request_numbers{5});
}

TEST_CASE_FIXTURE(slow_master_fixture, "rests: requests that waited for rows go first") {
  rows.cold = true;
  taken = 0ms;
  out = core.ask({append(1), append(2), append(3)}, now);
  const auto load = out.loads.at(0);
  taken = 20ms;
  out = core.rows_loaded({{load, {row{1, 0, 0, "a"}}}}, now);
  CHECK(appended() == request_numbers{1});
  out = core.write(append(4), now);
  taken = 0ms;
  tick_after(21ms);
  CHECK(appended() == request_numbers{2, 3, 4});
}

TEST_CASE_FIXTURE(slow_master_fixture, "rests: rows may arrive during a rest") {
  rows.cold = true;
  out = core.ask({append(1), append(2), append(3)}, now);
  const auto load = out.loads.at(0);
  out = core.rows_loaded({{load, {row{1, 0, 0, "a"}}}}, now);
  CHECK(out.append.empty());
  taken = 0ms;
  tick_after(21ms);
  CHECK(appended() == request_numbers{1, 2, 3});
}

TEST_CASE_FIXTURE(slow_master_fixture, "rests: a deferred request has its deadline") {
  auto hasty = append(2);
  hasty.deadline = now + 5ms;
  out = core.ask({append(1), hasty}, now);
  tick_after(21ms);
  CHECK(out.append.empty());
  REQUIRE(out.answers.size() == 1);
  CHECK(out.answers[0].to == ticket{2});
  CHECK(out.answers[0].status == answer_status::busy);
}

TEST_CASE_FIXTURE(slow_master_fixture, "rests: a deposed master turns them away") {
  out = core.ask({append(1), append(2)}, now);
  hear(2, 3, stale{});
  REQUIRE(out.answers.size() == 2);
  CHECK(out.answers[0].status == answer_status::unknown);
  CHECK(out.answers[1].status == answer_status::not_master);
}
