#include "router/backups/backup_plan.hpp"

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

using namespace std::chrono_literals;

constexpr auto midnight_ms = std::uint64_t{20'000} * 24 * 3'600'000;

struct planned_backups {
  void use(const char* schedule) {
    plan.times = parse_backup_times(schedule, nullptr).value();
  }

  [[nodiscard]] std::string conditions_at(duration time, const char* master = "") const {
    auto result = std::string{};
    for (const auto& x : plan.alerts(state, master, midnight + time))
      result += x.condition + " of " + x.subject + ";";
    return result;
  }

  wall_point midnight = wall_of_ms(midnight_ms);
  backup_plan plan;
  schedule_state state{midnight_ms, midnight_ms};
};

} // namespace

TEST_CASE_FIXTURE(planned_backups, "backup_plan: it reads expressions and intervals") {
  for (const auto* text :
       {"0 */6 * * *", " 0 */6 * * *\r\n", "@every 6h", "@every 6 h\n"}) {
    CAPTURE(text);
    use(text);
    CHECK(plan.next_run(state, midnight) == midnight + 6h);
  }
  use(" ");
  CHECK(!plan.next_run(state, midnight));
  for (const auto* text : {"0 6 * *", "@every", "@every 0 s", "@every 6", "daily"}) {
    CAPTURE(text);
    CHECK(!parse_backup_times(text, nullptr));
  }
}

TEST_CASE_FIXTURE(planned_backups, "backup_plan: a clock that was ahead delays nothing") {
  use("@daily");
  CHECK(plan.next_run(state, midnight - 30s) == midnight + 24h);
  CHECK(plan.next_run(state, midnight - 1'000h).value() < midnight - 1'000h);
}

TEST_CASE_FIXTURE(
  planned_backups, "backup_plan: a failure is retried without a schedule") {
  state.failure = backup_failure{midnight_ms, "full", 3};
  CHECK(plan.next_run(state, midnight) == midnight + 40s);
  state.failure->count = 4'000'000'000;
  CHECK(plan.next_run(state, midnight) == midnight + 10min);
  CHECK(conditions_at(1s) == "backup_failed of cluster;");
}

TEST_CASE_FIXTURE(
  planned_backups, "backup_plan: a backup is old when the next one is late") {
  auto old = duration{};
  SUBCASE("by a period") {
    use("0 * * * *");
    old = 2h;
  }
  SUBCASE("by at least 10 min") {
    use("* * * * *");
    old = 11min;
  }
  SUBCASE("by at most 6 h") {
    use("@daily");
    old = 30h;
  }
  SUBCASE("as the setting says") {
    plan.old_after = old = 3h;
    state.since_ms = 0;
    state.backups.push_back({"b", midnight_ms});
  }
  CHECK(conditions_at(old - 1ms).empty());
  CHECK(conditions_at(old) == "backup_old of cluster;");
}

TEST_CASE_FIXTURE(planned_backups, "backup_plan: a master that begins no run is named") {
  use("0 * * * *");
  CHECK(conditions_at(1h + 59s, "n2").empty());
  CHECK(conditions_at(1h + 1min, "n2") == "backup_settings of n2;");
  state.running.emplace();
  CHECK(conditions_at(1h + 1min, "n2").empty());
}

} // namespace troupe::router::test
