#include "actors/parts/alerts.hpp"
#include "monitor/alerts/alert_gauges.hpp"
#include "monitor/alerts/alert_rules.hpp"
#include "monitor/alerts/alert_tracker.hpp"
#include "monitor/alerts/alerts.pb.h"
#include "monitor/alerts/alerts_wire.hpp"
#include "monitor/alerts/own_alerts.hpp"

#include <chrono>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

finding wrong_clock() {
  return finding_of({"clock_differs", "n 2", "set the clock", true});
}

struct lone_node {
  std::vector<notice> look(duration at) {
    auto out = core.look(in, time_point{1h + at}, wall_point{1h + at});
    prompts = out.has_new_report;
    return std::move(out.notices);
  }

  own_alerts core{{}, "n1"};
  own_alerts::input in{.has_master = true, .epoch = 7};
  bool prompts = false;
};

} // namespace

TEST_CASE_FIXTURE(
  lone_node, "own_alerts: a text follows the facts without a master's help") {
  in.troubles = {wrong_clock()};
  CHECK(look(0s).empty());
  const auto raised = look(20s);
  REQUIRE(raised.size() == 1);
  in.troubles[0].text = "set it back";
  CHECK(look(22s).empty());
  CHECK(core.with({}, true).at(0).what.text == "set it back");
  CHECK(core.with({raised[0].about}, false).at(0).what.text == "set it back");
}

TEST_CASE_FIXTURE(lone_node, "own_alerts: an outage raises one alert, which ends") {
  CHECK(look(0s).empty());
  in.has_master = false;
  CHECK(look(10s).empty());
  CHECK(look(14'999ms).empty());
  const auto raised = look(15s);
  REQUIRE(raised.size() == 1);
  CHECK(raised[0].about.id == own_alerts::first_id + 7);
  CHECK(raised[0].about.since == wall_point{1h + 10s});
  CHECK(is_critical(raised[0].about.what.condition));
  CHECK(look(100s).empty());
  CHECK(core.with({}, false) == std::vector{raised[0].about});
  in = {.has_master = true, .epoch = 8};
  CHECK(look(101s).empty());
  CHECK(look(106s) == std::vector{notice{raised[0].about, true, wall_point{1h + 106s}}});
  CHECK(core.with({}, true).empty());
}

TEST_CASE_FIXTURE(lone_node, "own_alerts: failovers and the founding raise nothing") {
  for (auto at = 0s; at < 60s; at += 4s) {
    in.has_master = !in.has_master;
    CHECK(look(at).empty());
  }
  in = {.has_master = false, .epoch = 0};
  CHECK(look(100s).empty());
  CHECK(look(200s).empty());
}

TEST_CASE_FIXTURE(lone_node, "own_alerts: a trouble is left to a master that stores it") {
  in.troubles = {wrong_clock()};
  CHECK(look(0s).empty());
  CHECK(prompts);
  CHECK(core.troubles() == in.troubles);
  in.stored = {{3, wrong_clock()}, {4, {alert_condition::node_dead, "n3", ""}}};
  CHECK(look(60s).empty());
  CHECK_FALSE(prompts);
  in.has_master = false;
  CHECK(look(61s).empty());
  REQUIRE(look(70s).size() == 1); // The outage.
  const auto shown = core.with(in.stored, false);
  REQUIRE(shown.size() == 2);
  CHECK(shown[0].id == 3);
}

TEST_CASE_FIXTURE(
  lone_node, "own_alerts: a short trouble is reported until it is stored") {
  in.troubles = {wrong_clock()};
  CHECK(look(0s).empty());
  in.troubles = {};
  CHECK(look(2s).empty());
  CHECK(core.troubles().size() == 1);
  in.stored = {{3, wrong_clock()}};
  CHECK(look(4s).empty());
  CHECK_FALSE(core.has_reports());
}

TEST_CASE_FIXTURE(lone_node, "own_alerts: a node raises and ends what no master stores") {
  in.troubles = {wrong_clock()};
  CHECK(look(0s).empty());
  CHECK(look(10s).empty());
  const auto raised = look(11s);
  REQUIRE(raised.size() == 1);
  CHECK(
    core.acknowledge(raised[0].about.id, "ann").value_or(alert{}).acknowledged_by
    == "ann");
  CHECK_FALSE(core.acknowledge(3, "ann"));
  in.troubles = {};
  CHECK(look(20s).empty());
  const auto ended = look(50s);
  REQUIRE(ended.size() == 1);
  CHECK(ended[0].has_ended);
  CHECK(ended[0].about.id == raised[0].about.id);
  CHECK_FALSE(core.has_reports());
}

TEST_CASE_FIXTURE(
  lone_node, "own_alerts: a new master continues with the alert of a node") {
  in = {.has_master = false, .epoch = 7, .troubles = {wrong_clock()}};
  CHECK(look(0s).empty());
  const auto raised = look(5s);
  REQUIRE(raised.size() == 2);
  auto info = cluster_info{};
  info.nodes.resize(2);
  info.nodes[0].troubles = {wrong_clock()};
  info.nodes[1].troubles = core.troubles();
  const auto state = alert_tracker{{}}.checked({}, find_conditions(info, {}), {}, {});
  REQUIRE(state.alerts.size() == 1);
  CHECK(state.alerts[0].id == raised[1].about.id);
  CHECK(state.notices.empty());
  in = {.has_master = true, .epoch = 8, .stored = state.alerts};
  CHECK(look(6s).empty());
  CHECK(look(100s).size() == 1); // Only the end of the outage.
}

TEST_CASE("alerts_wire: a trouble needs only the fields that all versions keep") {
  auto state = watch_state{};
  state.alerts.alerts = {{3, wrong_clock()}};
  auto stored = alerts::v1::WatchState{};
  REQUIRE(stored.ParseFromString(encode(state)));
  const auto& what = stored.alerts(0).what();
  const auto kept = finding{
    static_cast<alert_condition>(what.condition()), what.subject(), what.text()};
  const auto row = row_of({3, kept});
  CHECK(row.condition() == "clock_differs");
  CHECK(row.subject() == "n 2");
  CHECK(row.severity() == "critical");
}

TEST_CASE("alerts_wire: the text of an end says that it is over") {
  const auto json = json_of({{3, wrong_clock()}, true, {}}, "mall");
  CHECK(json.find("alert 3 is over: clock_differs, n 2") != std::string::npos);
  CHECK(json.find("set the clock") == std::string::npos);
}

TEST_CASE("alert_gauges: a condition that has ended has the value 0") {
  auto registry = metrics_registry{};
  auto gauges = alert_gauges{registry};
  const auto values = [&] {
    auto result = std::vector<double>{};
    for (const auto& family : registry.snapshot())
      for (const auto& x : family.samples)
        if (x.labels.at("condition") == "clock_differs")
          result.push_back(std::get<double>(x.value));
    return result;
  };
  gauges.show({{3, wrong_clock()}, {4, wrong_clock()}}, {wrong_clock()});
  CHECK(values() == std::vector{2.0, 1.0});
  gauges.show({}, {});
  CHECK(values() == std::vector{0.0, 0.0});
}

} // namespace troupe::monitor
