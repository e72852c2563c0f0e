#include "apps/lab/check/progress.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <set>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

/// The requests that began and ended within some time.
struct request_span {
  std::vector<duration> latencies; ///< Of failed requests, too.
  std::set<std::string> nodes;
  std::size_t failed_count = 0;
  duration last_failure{};
};

request_span requests_between(
  duration from, duration to, const std::vector<std::string>& nodes,
  const std::vector<timed_request>& all) {
  auto result = request_span{};
  for (const auto& x : all) {
    if (x.begun < from || x.ended >= to || !has_element(nodes, x.node))
      continue;
    result.latencies.push_back(x.ended - x.begun);
    result.nodes.insert(x.node);
    if (x.has_failed) {
      ++result.failed_count;
      result.last_failure = std::max(result.last_failure, x.begun);
    }
  }
  return result;
}

/// Compares whole words, because "n1" is also a part of "n12".
bool names_any_of(const alert_sighting& x, const std::vector<std::string>& nodes) {
  auto text = x.subject + " " + x.text;
  std::ranges::replace_if(
    text, [](char c) { return std::isalnum(static_cast<unsigned char>(c)) == 0; }, ' ');
  return std::ranges::any_of(split(text, ' '), [&nodes](const auto& word) {
    return has_element(nodes, std::string{word});
  });
}

/// Other alerts may name the node, too, but tell only of a consequence.
bool names_a_cause(const alert_sighting& x) {
  return x.condition == "node_sick" || x.condition == "disk_hangs"
         || x.condition == "node_dead";
}

const alert_sighting* first_alert_of(
  const lasting_fault& fault, const std::vector<std::string>& healthy,
  const std::vector<alert_sighting>& all) {
  auto earlier = std::set<std::pair<std::string, std::string>>{};
  for (const auto& x : all)
    if (x.at < fault.begun)
      earlier.emplace(x.condition, x.subject);
  const alert_sighting* result = nullptr;
  for (const auto& x : all)
    if (
      !earlier.contains({x.condition, x.subject}) && has_element(healthy, x.observer)
      && (result == nullptr || x.at < result->at) && names_a_cause(x)
      && names_any_of(x, fault.targets))
      result = &x;
  return result;
}

} // namespace

progress_verdict judge_progress(
  const progress_bounds& bounds, const lasting_fault& fault,
  const std::vector<std::string>& nodes, const std::vector<timed_request>& requests,
  const std::vector<alert_sighting>& alerts) {
  auto healthy = nodes;
  if (fault.kind != fault_kind::single_link)
    std::erase_if(healthy, [&](const auto& x) { return has_element(fault.targets, x); });
  const auto before = requests_between(fault.begun / 2, fault.begun, healthy, requests);
  const auto during
    = requests_between(fault.begun + bounds.after, fault.ended, healthy, requests);
  const auto usual = quantile(before.latencies, 0.99);
  const auto p99 = quantile(during.latencies, 0.99);
  const auto* alert = first_alert_of(fault, healthy, alerts);
  const auto targets = join(fault.targets, " or ");

  const auto failed = fmt::format(
    "{} of {} requests at {} failed", during.failed_count, during.latencies.size(),
    join(healthy, ", "));
  const auto latency = fmt::format(
    "p99 {:.1f} ms, and {:.1f} ms before the fault", 1e3 * to_seconds(p99),
    1e3 * to_seconds(usual));
  auto result = progress_verdict{};
  result.figures = fmt::format(
    "{} of {}, from {} after its start: {}; {}; {}", to_string(fault.kind),
    join(fault.targets, " and "), seconds_text(bounds.after), failed, latency,
    alert == nullptr ? "no alert names " + targets
                     : fmt::format(
                       "alert {} after {}: {}", alert->condition,
                       seconds_text(alert->at - fault.begun), alert->text));

  auto& failures = result.failures;
  if (before.latencies.size() == before.failed_count)
    failures.emplace_back("no request was answered before the fault; begin it later");
  for (const auto& x : healthy)
    if (!during.nodes.contains(x))
      failures.push_back("no request at " + x + " has ended during the fault");
  if (during.failed_count > 0)
    failures.push_back(fmt::format(
      "{}, the last one {} after the start of the fault", failed,
      seconds_text(during.last_failure - fault.begun)));
  if (p99 > bounds.slowdown_max * usual)
    failures.push_back(
      fmt::format("{}: more than {} times as long", latency, bounds.slowdown_max));
  if (
    bounds.alert_within > duration::zero()
    && (alert == nullptr || alert->at > fault.begun + bounds.alert_within))
    failures.push_back(
      "no alert names " + targets + " within " + seconds_text(bounds.alert_within));
  return result;
}

duration quantile(std::vector<duration> values, double share) {
  if (values.empty())
    return {};
  std::ranges::sort(values);
  const auto place = std::ceil(share * static_cast<double>(values.size()));
  return values[static_cast<std::size_t>(std::max(place, 1.0)) - 1];
}

} // namespace troupe::lab
