#include "actors/base/containers.hpp"
#include "apps/lab/world/focus_plan.hpp"
#include "apps/lab/world/mark_faults.hpp"
#include "apps/lab/world/world_nemesis.hpp"
#include "apps/lab/world/world_options.hpp"

#include <algorithm>
#include <chrono>

#include <doctest/doctest.h>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

fault_plan
plan_with_focus(std::uint64_t seed, const fault_kinds& kinds, duration length) {
  auto random = random_source{seed};
  return draw_focused_plan(
    {.seed = seed, .length = length, .fault_kinds = kinds, .focus = {"moves"}}, random);
}

struct aimed_faults {
  virtual_engine engine{1};
  std::vector<std::unique_ptr<machine>> machines;
  run_trace trace;
  fault_plan struck;
  mark_faults marks{
    {&engine, &machines, &trace, [this](const planned_fault& x) { struck.push_back(x); }},
    {"test"},
    1};

  void run_for(duration length) {
    engine.run_until(engine.now() + length, [] { return false; });
  }
};

/// How often some of these places act in many passes. A seed chooses each with a chance of a half.
int unusual_count() {
  auto result = 0;
  for (auto i = 0; i < 1'000; ++i)
    for (const auto acts :
         {buggify<"test: a">(), buggify<"test: b">(), buggify<"test: c">(),
          buggify<"test: d">(), buggify<"test: e">(), buggify<"test: f">()})
      result += acts ? 1 : 0;
  return result;
}

} // namespace

TEST_CASE("focus_plan: a plan has only the allowed faults, and any of them can occur") {
  CHECK(plan_with_focus(1, {}, 20s).empty());
  for (const auto kind : world_nemesis::kinds()) {
    const auto plan = plan_with_focus(1, {kind}, 20s);
    CHECK_FALSE(plan.empty());
    CHECK(std::ranges::all_of(plan, [kind](const auto& x) { return x.kind == kind; }));
  }
}

TEST_CASE("focus_plan: the focus sick takes each lasting fault in turn") {
  auto request = sim_request{.fault_kinds = world_nemesis::kinds(), .focus = {"sick"}};
  auto kinds = std::set<fault_kind>{};
  for (request.seed = 1; request.seed <= 7; ++request.seed) {
    const auto x = draw_options(request);
    REQUIRE(x.progress);
    REQUIRE(x.plan.size() == 1);
    CHECK(x.plan.front().length > x.progress->alert_within);
    CHECK(x.knobs.empty());
    kinds.insert(x.plan.front().kind);
  }
  CHECK(kinds.size() == 7);
  request.fault_kinds = {fault_kind::kill, fault_kind::starve};
  CHECK(draw_options(request).plan.front().kind == fault_kind::starve);
}

TEST_CASE("focus_plan: a shorter run has the same faults up to its end") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    auto whole = plan_with_focus(seed, world_nemesis::kinds(), 60s);
    CHECK(whole.back().at > 20s);
    std::erase_if(whole, [](const auto& x) { return x.at >= 20s; });
    CHECK(plan_with_focus(seed, world_nemesis::kinds(), 20s) == whole);
  }
}

TEST_CASE_FIXTURE(
  aimed_faults, "mark_faults: a fault waits for a mark, and strikes once") {
  marks.await_mark({.number = 7, .kind = fault_kind::kill});
  run_for(1s);
  CHECK(struck.empty());
  mark<"test: a rare path">();
  mark<"test: another rare path">();
  run_for(1s);
  REQUIRE(struck.size() == 1);
  CHECK(struck.front().number == 7);
}

TEST_CASE_FIXTURE(aimed_faults, "mark_faults: unusual paths are taken only for a while") {
  CHECK(unusual_count() == 0);
  marks.buggify_for(1s, 1);
  CHECK(unusual_count() > 0);
  SUBCASE("the time is over") { run_for(1s); }
  SUBCASE("all faults end") { marks.heal(); }
  CHECK(unusual_count() == 0);
}

} // namespace troupe::lab
