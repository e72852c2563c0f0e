#include "actors/base/config_value.hpp"
#include "actors/parts/view.hpp"
#include "cluster/founding/identity_store.hpp"
#include "monitor/http/api_actor.hpp"
#include "monitor/http/port_config.hpp"
#include "monitor/http/port_io.hpp"
#include "monitor/stats/admin.pb.h"
#include "monitor/stats/metrics_history_actor.hpp"
#include "monitor/stats/parts.hpp"

#include <chrono>
#include <variant>

namespace troupe::monitor {

namespace {

std::vector<actors::child_spec> children(parts::environment& in) {
  const auto start_api = [&in] {
    return in.engine->spawn(
      make_api, &in.context, in.names,
      api_config{
        in.get<cluster::stored_identity>().name.value(),
        in.config_of<http_port_config>().command_deadline});
  };
  const auto start_history = [&in] {
    return in.engine->spawn(make_metrics_history, &in.context, metrics_history_config{});
  };
  return {in.child("history", start_history), in.child("api", start_api)};
}

// -- rpcs

std::string text_of(const metric_labels& labels) {
  auto result = std::string{};
  for (const auto& [key, value] : labels)
    result.append(result.empty() ? "" : ",").append(key).append("=").append(value);
  return result;
}

void fill(v1::StatsRow& row, std::uint64_t count) {
  row.set_kind("counter");
  row.set_value(static_cast<double>(count));
}

void fill(v1::StatsRow& row, double level) {
  row.set_kind("gauge");
  row.set_value(level);
}

void fill(v1::StatsRow& row, const histogram_snapshot& spread) {
  const auto unit = row.name().ends_with("_seconds") ? 1e-9 : 1.0;
  row.set_kind("histogram");
  row.set_value(static_cast<double>(spread.count()));
  row.set_p50(static_cast<double>(spread.quantile(0.5)) * unit);
  row.set_p99(static_cast<double>(spread.quantile(0.99)) * unit);
  row.set_max(static_cast<double>(spread.max()) * unit);
  row.set_sum(static_cast<double>(spread.sum()) * unit);
}

/// Adds a row for a metric. `value` is a variant of the values that `fill` accepts.
template <class Value>
v1::StatsRow& add_row(
  v1::StatsQuery::Reply& to, const std::string& name, const metric_labels& labels,
  const Value& value) {
  auto& row = *to.add_rows();
  row.set_name(name);
  row.set_labels(text_of(labels));
  std::visit([&](const auto& x) { fill(row, x); }, value);
  return row;
}

v1::StatsQuery::Reply reply_of(const metrics_snapshot& all) {
  auto result = v1::StatsQuery::Reply{};
  for (const auto& family : all)
    for (const auto& sample : family.samples)
      add_row(result, family.name, sample.labels, sample.value);
  return result;
}

v1::StatsQuery::Reply reply_of(const metrics_window& window) {
  auto result = v1::StatsQuery::Reply{};
  const auto seconds = std::chrono::duration<double>{window.length}.count();
  result.set_window_seconds(seconds);
  for (const auto& each : window.rows) {
    auto& row = add_row(result, each.name, each.labels, each.added);
    row.set_per_minute(seconds > 0 ? row.value() * 60 / seconds : 0);
    row.set_window_seconds(seconds);
  }
  return result;
}

void stats(
  const parts::rpc_context& in, const v1::StatsQuery& x,
  const parts::answer<v1::StatsQuery>& to) {
  if (x.minutes() == 0)
    return to(reply_of(in.node->context.metrics->snapshot()));
  in.request<metrics_history_actor>(
    to, window_query{x.minutes()},
    [to](const metrics_window& window) { to(reply_of(window)); });
}

// -- output for people

constexpr auto minutes_flag = std::string_view{"--minutes"};
constexpr auto minutes_max = std::uint64_t{60}; // Length of the history that nodes keep.

/// The prefix of all metrics of troupe. Users can omit it.
constexpr auto metric_prefix = std::string_view{"troupe_"};

expected<v1::StatsQuery> ask_stats(const parts::invocation& call) {
  auto result = v1::StatsQuery{};
  if (!call.has_flag(minutes_flag))
    return result;
  const auto minutes = read_number(call.value_of(minutes_flag), minutes_max);
  if (!minutes || *minutes == 0)
    return fail(
      ec::invalid_argument, "'" + call.value_of(minutes_flag)
                              + "' is not a number of minutes from 1 to "
                              + std::to_string(minutes_max));
  result.set_minutes(static_cast<std::uint32_t>(*minutes));
  return result;
}

bool begins_with(std::string_view name, std::string_view prefix) {
  if (name.starts_with(prefix))
    return true;
  return name.starts_with(metric_prefix)
         && name.substr(metric_prefix.size()).starts_with(prefix);
}

/// Formats `x` in the unit at the end of its metric's name.
std::string readable_value(std::string_view name, double x) {
  if (name.ends_with("_total"))
    name.remove_suffix(std::string_view{"_total"}.size());
  if (name.ends_with("_seconds"))
    return parts::readable_seconds(x);
  return name.ends_with("_bytes") ? parts::readable_bytes(x) : parts::readable_number(x);
}

std::vector<parts::table_cell> cells_of(const v1::StatsRow& row) {
  const auto spread = row.kind() == "histogram";
  const auto readable = [&](double x) {
    return spread ? parts::readable_number(x) : readable_value(row.name(), x);
  };
  auto result = std::vector<parts::table_cell>{
    {row.name()}, {row.labels()}, {readable(row.value())}};
  if (row.has_per_minute())
    result.push_back({readable(row.per_minute())});
  for (const auto x : {row.p50(), row.p99(), row.max()}) {
    const auto known = spread && row.value() > 0; // An empty histogram has no quantiles.
    result.push_back({known ? readable_value(row.name(), x) : ""});
  }
  return result;
}

parts::shown view_stats(const v1::StatsQuery::Reply& x, const parts::invocation& call) {
  const auto prefix = call.first_argument();
  const auto rows = parts::sorted_rows(
    x.rows(), [&](const auto& row) { return begins_with(row.name(), prefix); },
    [](const auto& row) {
      return parts::natural_key{{row.name(), row.labels()}};
    });
  auto text = parts::text_table{
    {{"NAME"}, {"LABELS"}, {"VALUE", true}},
    {},
    prefix.empty() ? "no metrics" : "no metric begins with " + prefix};
  if (x.window_seconds() > 0) {
    text.columns[2].heading = "IN " + parts::readable_seconds(x.window_seconds());
    text.columns.push_back({"A MINUTE", true});
  }
  for (const auto* heading : {"P50", "P99", "MAX"})
    text.columns.push_back({heading, true});
  for (const auto& row : rows)
    text.rows.push_back(cells_of(row));
  return {parts::to_json_array(rows), std::move(text)};
}

/// Omits the prefix `troupe_`, unless the typed text begins with it.
std::vector<std::string>
metric_names(const v1::StatsQuery::Reply& x, std::string_view typed) {
  const auto begun = metric_prefix.starts_with(typed) || typed.starts_with(metric_prefix);
  auto result = std::vector<std::string>{};
  for (const auto& row : x.rows()) {
    const auto shorter = !begun && row.name().starts_with(metric_prefix);
    result.push_back(shorter ? row.name().substr(metric_prefix.size()) : row.name());
  }
  return result;
}

} // namespace

parts::part monitor_part() {
  return {
    .name = "monitor",
    .config = {schema_of<http_port_config>()},
    .children = children,
    .open_port = open_http_port,
    .rpcs = {parts::read_only(stats)},
    .commands
    = {{.name = "stats",
        .parameters = {{"PREFIX", "metric"}},
        .flags = {{minutes_flag, "N"}},
        .about = "show this node's metrics, or those whose name begins with a prefix",
        .details
        = "The prefix 'troupe_' of all names can be omitted: 'stats link'. For a "
          "histogram, VALUE is the count.\n"
          "With --minutes, the figures cover the last N minutes and the current one: the "
          "increase, the rate per minute, and quantiles.",
        .run = parts::showing(ask_stats, view_stats)}},
    .names = {parts::names_from<v1::StatsQuery>("metric", metric_names)},
  };
}

} // namespace troupe::monitor
