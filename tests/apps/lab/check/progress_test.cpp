#include "actors/base/text.hpp"
#include "apps/lab/check/progress.hpp"

#include <doctest/doctest.h>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

/// n3 is sick from 20 s to 90 s. Each node answers a request a second, in 10 ms.
struct sick_run {
  sick_run() {
    for (auto at = duration{}; at < 100s; at += 1s)
      for (const auto& node : nodes)
        requests.push_back({node, at, at + 10ms, false});
  }

  [[nodiscard]] std::string failures() const {
    return join(judge_progress(bounds, fault, nodes, requests, alerts).failures, "; ");
  }

  progress_bounds bounds;
  std::vector<std::string> nodes{"n1", "n2", "n3"};
  lasting_fault fault{fault_kind::stall_disk, {"n3"}, 20s, 90s};
  std::vector<timed_request> requests;
  std::vector<alert_sighting> alerts{
    {80s, "n1", "disk_hangs", "", "The disk of n3 hangs."}};
};

} // namespace

TEST_CASE_FIXTURE(sick_run, "progress: the figures name requests, latency and alert") {
  CHECK(failures().empty());
  CHECK(
    judge_progress(bounds, fault, nodes, requests, alerts).figures
    == "stall_disk of n3, from 15.000 s after its start: 0 of 110 requests at n1, n2 failed; "
       "p99 10.0 ms, and 10.0 ms before the fault; alert disk_hangs after 60.000 s: "
       "The disk of n3 hangs.");
}

TEST_CASE_FIXTURE(sick_run, "progress: only early requests and the sick node may fail") {
  requests.push_back({"n1", 34'999ms, 37s, true});
  requests.push_back({"n3", 50s, 50s, true});
  CHECK(failures().empty());
  SUBCASE("a later request") { requests.push_back({"n1", 35s, 35s, true}); }
  SUBCASE("the end of a cut link") { fault.kind = fault_kind::single_link; }
  CHECK(failures().starts_with("1 of "));
}

TEST_CASE_FIXTURE(sick_run, "progress: the p99 may be three times the usual one") {
  requests.insert(requests.end(), 5, {"n2", 50s, 50s + 30ms, false});
  CHECK(failures().empty());
  requests.insert(requests.end(), 5, {"n2", 50s, 50s + 31ms, false});
  CHECK(failures().ends_with("more than 3 times as long"));
}

TEST_CASE_FIXTURE(sick_run, "progress: a new alert must name the node in time") {
  SUBCASE("late") { alerts.front().at += 1ms; }
  SUBCASE("another node") { alerts.front().text = "The disk of n31 hangs."; }
  SUBCASE("no cause") { alerts.front().condition = "shard_without_master"; }
  SUBCASE("only the sick node has it") { alerts.front().observer = "n3"; }
  SUBCASE("older than the fault") {
    alerts.push_back({19s, "n2", "disk_hangs", "", "n3"});
  }
  CHECK(failures() == "no alert names n3 within 60.000 s");
  bounds.alert_within = 0s;
  CHECK(failures().empty());
}

TEST_CASE_FIXTURE(sick_run, "progress: a healthy node without requests does not pass") {
  std::erase_if(requests, [](const auto& x) { return x.node == "n2"; });
  CHECK(failures() == "no request at n2 has ended during the fault");
}

} // namespace troupe::lab
