#include "actors/base/text.hpp"
#include "actors/parts/view.hpp"
#include "monitor/series/admin.pb.h"
#include "monitor/series/query.hpp"
#include "monitor/series/series_commands.hpp"
#include "monitor/stats/parts.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace troupe::monitor {

namespace {

using parts::tone;

v1::UsageRow usage_row(const series_row& x, bool provider, double seconds) {
  const auto value = [&](std::string_view name) {
    const auto of = find_series(name);
    return value_in(x, *of, measure_of(*of, provider), seconds).value_or(0);
  };
  auto result = v1::UsageRow{};
  result.set_calls(static_cast<std::uint64_t>(value("calls")));
  result.set_failures(static_cast<std::uint64_t>(value("errors")));
  result.set_refusals(static_cast<std::uint64_t>(value("refusals")));
  result.set_p50_seconds(value("p50"));
  result.set_p99_seconds(value("p99"));
  result.set_p999_seconds(value("p999"));
  result.set_concurrency(value("concurrency"));
  for (const auto& [key, count] : x.all)
    if (!key.code.empty()) {
      auto& to = *result.add_errors();
      to.set_code(key.code);
      to.set_count(count.sum);
    }
  return result;
}

void usage(
  const parts::rpc_context& in, const v1::UsageQuery& x,
  const parts::answer<v1::UsageQuery>& to) {
  const auto provider = is_provider(x.side());
  const auto window = window_of(
    in.node->config_of<series_config>(), in.node->context.clock->wall_time(), x.minutes(),
    x.hours(), true);
  if (!provider || !window)
    return to.fail(provider ? window.error() : provider.error());
  auto question = series_request{
    .step = window->step,
    .first = window->first,
    .count = window->count,
    .summed = true,
    .service = x.service(),
    .what = {{}, series_by::subject}};
  for (const auto what :
       {measure::caller_time, measure::caller_failures, measure::caller_refusals,
        measure::caller_errors})
    question.what.measures.insert(*provider ? of_provider(what) : what);
  read_rows(
    in, std::move(question),
    [to, service = x.service(), provider = *provider,
     seconds = window->seconds](const expected<series_answer>& answer) {
      if (!answer)
        return to.fail(answer.error());
      auto reply = v1::UsageQuery::Reply{};
      reply.set_seconds(seconds);
      for (const auto& name : sorted_names(answer->table)) {
        auto& row = *reply.add_rows();
        row = usage_row(answer->table.columns().at(name).front(), provider, seconds);
        row.set_service(service.empty() ? name : service);
        row.set_method(service.empty() ? "" : name);
      }
      reply.mutable_problems()->Add(answer->problems.begin(), answer->problems.end());
      to(std::move(reply));
    });
}

expected<v1::UsageQuery> ask_usage(const parts::invocation& x) {
  auto result = v1::UsageQuery{};
  if (auto why = set_times(x, result))
    return why;
  result.set_service(x.first_argument());
  result.set_side(x.value_of(flag_side));
  return result;
}

std::string error_counts(const v1::UsageRow& x) {
  return join(x.errors(), ", ", [](const auto& each) {
    return each.code() + " " + parts::readable_number(static_cast<double>(each.count()));
  });
}

parts::shown view_usage(const v1::UsageQuery::Reply& x, const parts::invocation& call) {
  const auto by_method = !call.arguments.empty();
  auto text
    = parts::empty_table("no calls in the last " + parts::readable_seconds(x.seconds()));
  for (const auto& row : x.rows())
    text.add(
      {{by_method ? "METHOD" : "SERVICE", by_method ? row.method() : row.service()},
       {">CALLS", parts::readable_number(static_cast<double>(row.calls()))},
       {">IN PROGRESS", parts::readable_number(row.concurrency())},
       {">P50", parts::readable_seconds(row.p50_seconds())},
       {">P99", parts::readable_seconds(row.p99_seconds())},
       {">P99.9", parts::readable_seconds(row.p999_seconds())},
       {"ERRORS", error_counts(row), tone::bad}});
  add_problems({x.problems().begin(), x.problems().end()}, text);
  return {parts::to_json(x), std::move(text)};
}

} // namespace

parts::part usage_part() {
  return {
    .name = "usage",
    .needs = {"series"},
    .rpcs = {parts::read_only(usage)},
    .commands
    = {{.name = "usage",
        .parameters = {{"SERVICE", "service"}},
        .flags = {{flag_minutes, "N"}, {flag_hours, "N"}, {flag_side, "SIDE"}},
        .about = "show the calls of all services, or of the methods of one, in the cluster",
        .details
        = "Covers the last 60 minutes, or N minutes or hours, on all nodes, also those that "
          "have ended. IN PROGRESS is an average. --side provider counts calls where they "
          "are executed, not where they are made.",
        .run = parts::showing(ask_usage, view_usage)}},
  };
}

} // namespace troupe::monitor
