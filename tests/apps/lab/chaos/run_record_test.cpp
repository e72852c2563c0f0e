#include "apps/lab/chaos/report.hpp"
#include "apps/lab/chaos/run_record.hpp"
#include "tests/apps/lab/check/recorded.hpp"

#include <sstream>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

using namespace troupe;
using namespace troupe::lab;
using namespace std::chrono_literals;

namespace {

/// A run with one shard, and a kill at 10 ms.
run_record small_run() {
  auto result = run_record{};
  result.scenario = "small";
  result.nodes = {"n1", "n2"};
  result.slots[1] = {{slot{0}, slot{16383}}};
  result.ended = 100ms;
  result.strikes.push_back({{1, 10ms, fault_kind::kill}, 10ms, 50ms, {"n1"}});
  return result;
}

std::string text_of(const run_record& x) {
  auto out = std::ostringstream{};
  print_report(x, out);
  return out.str();
}

} // namespace

TEST_CASE("run_record: a pause ends with a write that was sent after the strike") {
  auto x = small_run();
  x.operations = {
    write_by(1, "a", {5, 12}), read_by(1, "a", {13, 14}), write_by(1, "b", {15}),
    write_by(2, "c", {20, 45}), write_by(2, "d", {46, 47})};
  const auto pauses = write_pauses(x);
  REQUIRE(pauses.size() == 1);
  CHECK(pauses.front().shard == 1);
  CHECK(pauses.front().length == 35ms);
  CHECK_FALSE(pauses.front().too_long());
  x.operations.back().returned = 10ms + 3s + 1ms;
  x.operations.erase(x.operations.begin() + 2, x.operations.end() - 1);
  CHECK(write_pauses(x).front().too_long());
  CHECK(
    text_of(x).find("continue after 3.001 s; ALARM: more than 3.000 s")
    != std::string::npos);
}

TEST_CASE("run_record: writes that never continue are reported") {
  auto x = small_run();
  x.operations = {write_by(1, "a", {5, 12})};
  CHECK_FALSE(write_pauses(x).front().length);
  CHECK(pauses_text(x) == "p50 0.090 s, max 0.090 s, after 1 faults");
  CHECK(text_of(x).find("never continue; ALARM") != std::string::npos);
}

TEST_CASE("run_record: a fault without a target has no pause") {
  auto x = small_run();
  x.strikes.front().nodes.clear();
  CHECK(write_pauses(x).empty());
  CHECK(pauses_text(x) == "no fault has struck");
}

TEST_CASE("quantile: is one of the values") {
  CHECK(quantile({}, 0.5) == 0s);
  CHECK(quantile({3s, 1s, 2s}, 0.5) == 2s);
  CHECK(quantile({3s, 1s, 2s}, 1) == 3s);
  CHECK(quantile({3s, 1s, 2s}, 0) == 1s);
}

TEST_CASE("html_report: the page has all that was found, as JSON") {
  auto x = small_run();
  x.operations = {write_by(1, "a", {5, 12}), read_by(2, "a", {13, 14})};
  x.masterships = {{1, 3, "n1", 1ms, std::nullopt}, {1, 4, "n2", 60ms, std::nullopt}};
  x.checks.found = {{"nothing_lost", "a </script> is gone", {x.operations.front()}, {}}};
  const auto page = report_page(x);
  const auto begin = page.find("type=\"application/json\">");
  REQUIRE(begin != std::string::npos);
  const auto from = page.find('{', begin);
  const auto run = nlohmann::json::parse(page.substr(from, page.find("</", from) - from));
  CHECK(run["scenario"] == "small");
  CHECK(run["faults"][0]["kind"] == "kill");
  CHECK(run["faults"][0]["pause"]["seconds"].is_null());
  CHECK(run["masterships"][0]["to"] == 0.01); // Its node was killed.
  CHECK(run["masterships"][1]["to"].is_null());
  CHECK(run["load"]["writes"][0] == 1);
  CHECK(run["load"]["reads"][0] == 1);
  CHECK(run["violations"][0]["text"].get<std::string>().starts_with(
    "nothing_lost: a </script> is gone"));
}

TEST_CASE("html_report: the page needs no network") {
  const auto page = report_page(small_run());
  for (const auto* word : {"http", "src=", "href=", "url(", "import"})
    CHECK(page.find(word) == std::string::npos);
}
