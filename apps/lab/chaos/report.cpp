#include "apps/lab/chaos/report.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <ostream>
#include <sstream>
#include <string_view>
#include <utility>

#include <apps/lab/chaos/page.hpp> // Made of page.html by the build.
#include <nlohmann/json.hpp>

namespace troupe::lab {

namespace {

constexpr auto violations_shown_max = std::size_t{10};

void print_pauses(const run_record& x, std::ostream& out) {
  for (const auto& pause : write_pauses(x)) {
    out << "  " << to_string(x.strikes[pause.strike]) << ": writes of shard "
        << pause.shard
        << (pause.length ? " continue after " + seconds_text(*pause.length)
                         : std::string{" never continue"});
    if (pause.too_long())
      out << "; ALARM: more than " << seconds_text(pause.alarm);
    out << '\n';
  }
}

/// "n1: descriptors 41, at most 60, 44 at the end; memory 61, at most 80, 79 MiB at the
/// end".
std::string usage_text(const usage_row& x) {
  const auto mebibytes = [](const node_usage& y) { return y.memory.bytes >> 20U; };
  const auto row = [](auto first, auto most, auto last) {
    return std::to_string(first) + ", at most " + std::to_string(most) + ", "
           + std::to_string(last);
  };
  return x.node + ": descriptors "
         + row(x.first.descriptor_count, x.most.descriptor_count, x.last.descriptor_count)
         + " at the end; memory "
         + row(mebibytes(x.first), mebibytes(x.most), mebibytes(x.last))
         + " MiB at the end";
}

void print_violations(const run_record& x, std::ostream& out) {
  const auto& found = x.checks.found;
  for (std::size_t i = 0; i < found.size() && i < violations_shown_max; ++i)
    out << to_string(found[i]);
  if (found.size() > violations_shown_max)
    out << found.size() - violations_shown_max << " more are in the page\n";
}

using namespace std::chrono_literals;
using json = nlohmann::ordered_json;

double seconds(duration x) { return static_cast<double>(x / 1us) / 1e6; }

json seconds(std::optional<duration> x) { return x ? json(seconds(*x)) : json(); }

json list_faults(const run_record& x) {
  auto result = json::array();
  for (const auto& strike : x.strikes)
    result.push_back(
      {{"text", to_string(strike)},
       {"kind", to_string(strike.fault.kind)},
       {"nodes", strike.nodes},
       {"from", seconds(strike.begun)},
       {"to", seconds(strike.ended)},
       {"pause", nullptr}});
  for (const auto& pause : write_pauses(x))
    result[pause.strike]["pause"] = {
      {"shard", pause.shard},
      {"seconds", seconds(pause.length)},
      {"alarm", pause.too_long()}};
  return result;
}

json list_states(const run_record& x) {
  auto result = json::array();
  for (const auto& y : x.members)
    result.push_back(
      {{"at", seconds(y.at)},
       {"observer", y.observer},
       {"subject", y.subject},
       {"state", y.state}});
  return result;
}

/// A killed node has not recorded that its mastership ended.
std::optional<duration> end_of(const run_record& x, const mastership& of) {
  auto result = of.until;
  for (const auto& y : x.strikes)
    if (
      kills(y.fault.kind) && y.begun >= of.from && y.begun < result.value_or(x.ended)
      && has_element(y.nodes, of.node))
      result = y.begun;
  return result;
}

json list_masterships(const run_record& x) {
  auto result = json::array();
  for (const auto& y : x.masterships)
    result.push_back(
      {{"shard", y.shard},
       {"epoch", y.epoch},
       {"node", y.node},
       {"from", seconds(y.from)},
       {"to", seconds(end_of(x, y))}});
  return result;
}

/// Operations by the time at which they ended.
json list_load(const run_record& x) {
  constexpr auto bucket_min = duration{100ms};
  constexpr auto bucket_count_max = 600;
  const auto length = std::max(bucket_min, x.ended / bucket_count_max);
  auto latencies
    = std::vector<std::vector<duration>>(static_cast<std::size_t>(x.ended / length) + 1);
  auto reads = std::vector<std::uint64_t>(latencies.size());
  auto writes = reads;
  auto failed = reads;
  for (const auto& operation : x.operations) {
    const auto when = operation.returned.value_or(operation.invoked);
    const auto place
      = std::min(static_cast<std::size_t>(when / length), latencies.size() - 1);
    if (operation.done())
      latencies[place].push_back(when - operation.invoked);
    ++(
      !operation.done()                        ? failed
      : operation.call == operation_call::read ? reads
                                               : writes)[place];
  }
  auto median = json::array();
  auto longest = json::array();
  for (const auto& all : latencies) {
    median.push_back(seconds(quantile(all, 0.5)));
    longest.push_back(seconds(quantile(all, 1)));
  }
  return {{"bucket", seconds(length)}, {"reads", reads},   {"writes", writes},
          {"failed", failed},          {"median", median}, {"longest", longest}};
}

json list_usages(const run_record& x) {
  const auto pair = [](const node_usage& y) {
    return json::array({y.descriptor_count, y.memory.bytes >> 20U});
  };
  auto result = json::array();
  for (const auto& row : x.usages)
    result.push_back(
      {{"node", row.node},
       {"first", pair(row.first)},
       {"most", pair(row.most)},
       {"last", pair(row.last)}});
  return result;
}

json list_violations(const run_record& x) {
  auto result = json::array();
  for (const auto& found : x.checks.found) {
    auto times = json::array();
    for (const auto& operation : found.operations)
      times.push_back(seconds(operation.invoked));
    result.push_back({{"text", to_string(found)}, {"times", std::move(times)}});
  }
  return result;
}

} // namespace

void print_report(const run_record& x, std::ostream& out) {
  out << summary_text(x) << "\nwithout acknowledged writes: " << pauses_text(x) << '\n';
  print_pauses(x, out);
  if (!x.progress.empty())
    out << "progress: " << x.progress << '\n';
  for (const auto& row : x.usages)
    out << "  " << usage_text(row) << '\n';
  print_violations(x, out);
  const auto count = x.checks.found.size();
  out << (count == 0 ? "PASS " : "FAIL ") << x.scenario << " seed " << x.seed << ": "
      << count << " violations\n";
}

std::string summary_text(const run_record& x) {
  const auto& checks = x.checks;
  auto out = std::ostringstream{};
  out << checks.done_count << " operations done, " << checks.refused_count << " refused, "
      << checks.unknown_count << " unknown, on " << checks.key_count << " keys; "
      << checks.undecided_count << " of " << checks.register_count
      << " registers undecided";
  if (x.app_operations)
    out << "; " << *x.app_operations << " operations of the app";
  return out.str();
}

std::string pauses_text(const run_record& x) {
  auto lengths = std::vector<duration>{};
  for (const auto& pause : write_pauses(x))
    lengths.push_back(pause.length.value_or(x.ended - x.strikes[pause.strike].begun));
  if (lengths.empty())
    return "no fault has struck";
  return "p50 " + seconds_text(quantile(lengths, 0.5)) + ", max "
         + seconds_text(quantile(lengths, 1)) + ", after "
         + std::to_string(lengths.size()) + " faults";
}

std::string report_json(const run_record& x) {
  auto shards = json::array();
  for (const auto& [shard, slots] : x.slots)
    shards.push_back(shard);
  const auto result = json{
    {"scenario", x.scenario},
    {"seed", std::to_string(x.seed)},
    {"cluster", x.cluster},
    {"summary", summary_text(x) + (x.progress.empty() ? "" : "; " + x.progress)},
    {"pauses", pauses_text(x)},
    {"nodes", x.nodes},
    {"shards", std::move(shards)},
    {"ended", seconds(x.ended)},
    {"healed", seconds(x.healed)},
    {"faults", list_faults(x)},
    {"states", list_states(x)},
    {"masterships", list_masterships(x)},
    {"load", list_load(x)},
    {"usages", list_usages(x)},
    {"violations", list_violations(x)}};
  return result.dump(-1, ' ', false, json::error_handler_t::replace);
}

std::string report_page(const run_record& x) {
  constexpr auto place = std::string_view{"RUN_AS_JSON"};
  auto result = std::string{page};
  const auto at = result.find(place);
  TROUPE_ASSERT(at != std::string::npos);
  // A "</script>" in a text would end the element that holds the data.
  const auto data = replace_all(report_json(x), "<", "\\u003c");
  return result.replace(at, place.size(), data);
}

} // namespace troupe::lab
