#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/view.hpp"
#include "monitor/stats/admin.pb.h"
#include "monitor/stats/parts.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace troupe::monitor {

namespace {

using parts::tone;

constexpr auto window_flag = std::string_view{"--minutes"};
constexpr auto window_max = std::uint64_t{60}; // Length of the history that nodes keep.

expected<v1::StatsQuery> ask_traffic(const parts::invocation& x) {
  auto result = v1::StatsQuery{};
  result.set_minutes(1);
  if (!x.has_flag(window_flag))
    return result;
  const auto minutes = read_number(x.value_of(window_flag), window_max);
  if (!minutes || *minutes == 0)
    return fail(
      ec::invalid_argument, "'" + x.value_of(window_flag)
                              + "' is not a number of minutes from 1 to "
                              + std::to_string(window_max));
  result.set_minutes(static_cast<std::uint32_t>(*minutes));
  return result;
}

/// The value of `key` in "key=value,key=value".
std::string label_of(std::string_view labels, std::string_view key) {
  while (!labels.empty()) {
    const auto label = labels.substr(0, labels.find(','));
    labels.remove_prefix(std::min(label.size() + 1, labels.size()));
    if (label.starts_with(key) && label.substr(key.size()).starts_with('='))
      return std::string{label.substr(key.size() + 1)};
  }
  return {};
}

/// Adds what a metric says. `what` is its name without the common beginning.
void take(
  std::string_view what, const v1::StatsRow& metric, double minutes, v1::TrafficRow& to) {
  const auto count = static_cast<std::uint64_t>(metric.value());
  if (what == "calls_total") {
    to.set_calls(count);
    to.set_per_minute(metric.value() / minutes);
  } else if (what == "failures_total") {
    to.set_failures(count);
  } else if (what == "refusals_total") {
    to.set_refusals(count);
  } else if (what == "errors_total" && count > 0) {
    auto& error = *to.add_errors();
    error.set_code(label_of(metric.labels(), "code"));
    error.set_count(count);
  } else if (what == "call_seconds") {
    to.set_p50_seconds(metric.p50());
    to.set_p99_seconds(metric.p99());
    to.set_in_progress(metric.sum() / 60 / minutes); // Little's law.
  }
}

std::vector<v1::TrafficRow> rows_of(const v1::StatsQuery::Reply& x) {
  auto all
    = std::map<std::tuple<std::string, std::string, std::string>, v1::TrafficRow>{};
  const auto minutes = std::max(x.window_seconds() / 60, 1e-3);
  for (const auto& metric : x.rows())
    for (const auto* side : {"caller", "provider"}) {
      const auto prefix = "troupe_router_" + std::string{side} + "_";
      if (!metric.name().starts_with(prefix))
        continue;
      const auto service = label_of(metric.labels(), "service");
      const auto method = label_of(metric.labels(), "method");
      auto& row = all[{service, method, side}];
      row.set_service(service);
      row.set_method(method);
      row.set_side(side);
      take(std::string_view{metric.name()}.substr(prefix.size()), metric, minutes, row);
    }
  auto result = std::vector<v1::TrafficRow>{};
  for (auto& [key, row] : all)
    if (row.calls() + row.refusals() > 0)
      result.push_back(std::move(row));
  return result;
}

std::string errors_of(const v1::TrafficRow& x) {
  return join(x.errors(), ", ", [](const auto& error) {
    return error.code() + " "
           + parts::readable_number(static_cast<double>(error.count()));
  });
}

parts::shown view_traffic(const v1::StatsQuery::Reply& x, const parts::invocation& call) {
  const auto service = call.first_argument();
  const auto rows = parts::sorted_rows(
    rows_of(x),
    [&](const auto& row) { return service.empty() || row.service() == service; },
    [](const auto& row) {
      return parts::natural_key{{row.service(), row.method(), row.side()}};
    });
  auto text = parts::empty_table(
    "no calls in the last " + parts::readable_seconds(x.window_seconds()));
  for (const auto& row : rows)
    text.add(
      {{"SERVICE", row.service()},
       {"METHOD", row.method()},
       {"SIDE", row.side()},
       {">A MINUTE", parts::readable_number(row.per_minute())},
       {">IN PROGRESS", parts::readable_number(row.in_progress())},
       {">P50", row.calls() > 0 ? parts::readable_seconds(row.p50_seconds()) : ""},
       {">P99", row.calls() > 0 ? parts::readable_seconds(row.p99_seconds()) : ""},
       {"ERRORS", errors_of(row), tone::bad}});
  return {parts::to_json_array(rows), std::move(text)};
}

} // namespace

parts::part traffic_part() {
  return {
    .name = "traffic",
    .needs = {"monitor"},
    .commands
    = {{.name = "traffic",
        .parameters = {{"SERVICE", "service"}},
        .flags = {{window_flag, "N"}},
        .about = "show the calls that this node makes and executes",
        .details
        = "Covers the last minute and the current one, or the last N minutes. IN PROGRESS "
          "is an average. ERRORS counts failed and refused calls.",
        .run = parts::showing(ask_traffic, view_traffic)}},
  };
}

} // namespace troupe::monitor
