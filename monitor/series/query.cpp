#include "monitor/series/query.hpp"

#include <algorithm>
#include <chrono>
#include <tuple>

namespace troupe::monitor {

namespace {

// A row has some kilobytes on a node with many services, and a reply must fit in a message.
constexpr auto keys_max = std::size_t{60};

auto order_of(const series_run& x) {
  return std::tuple{x.node, x.incarnation, x.first_minute};
}

bool is_same(const series_run& a, const series_run& b) {
  return a.node == b.node && a.incarnation == b.incarnation;
}

using namespace std::chrono_literals;

// Nodes need some seconds to write a minute. Until then, the sums would be too low.
constexpr auto settling = 10s;

constexpr auto minutes_default = std::uint32_t{60};

error outdated(const std::string& what, duration kept, const std::string& remedy) {
  return fail(
    ec::invalid_argument, what + " are kept for " + to_text(kept) + "; " + remedy);
}

} // namespace

series_query::series_query(series_request x)
    : what_{std::move(x)}, table_{
                             what_.what, what_.step, what_.summed ? 1 : what_.count} {}

std::vector<std::string> series_query::directories() const {
  auto result = std::vector<std::string>{};
  const auto steps_of_day = minutes_of_day / minutes_of(what_.step);
  const auto last = (what_.first + what_.count - 1) / steps_of_day;
  for (auto day = what_.first / steps_of_day; day <= last; ++day)
    result.push_back(directory_key(day));
  return result;
}

void series_query::directories_read(
  const std::vector<std::optional<storage::row>>& rows) {
  for (const auto& x : rows)
    if (x)
      if (auto runs = decode_directory(x->bytes))
        for (auto& run : *runs)
          if (what_.node.empty() || what_.node == run.name)
            runs_.push_back(std::move(run));
  // A run of several days is in several directories. The first one has its true beginning.
  std::ranges::sort(runs_, {}, order_of);
  runs_.erase(std::unique(runs_.begin(), runs_.end(), is_same), runs_.end());
  for (std::size_t i = 0; i < runs_.size(); ++i) {
    // A node that restarts can have two incarnations within one minute.
    const auto is_followed = i + 1 < runs_.size() && runs_[i + 1].node == runs_[i].node;
    const auto end = what_.first + what_.count;
    const auto until
      = is_followed
          ? std::min(end, runs_[i + 1].first_minute / minutes_of(what_.step) + 1)
          : end;
    if (!what_.service.empty())
      plan(i, until, what_.service, true);
    plan(i, until, "", what_.service.empty());
  }
}

void series_query::plan(
  std::size_t run, std::uint32_t until, const std::string& service, bool bytes) {
  const auto& x = runs_[run];
  const auto first = std::max(what_.first, x.first_minute / minutes_of(what_.step));
  for (auto i = first; i < until; ++i) {
    if (i == first || requests_.back().keys.size() == keys_max)
      requests_.push_back({series_slot(x.node), {}, !bytes, run, i});
    requests_.back().keys.push_back(
      series_key(what_.step, x.node, x.incarnation, i, service));
  }
}

std::optional<series_query::request> series_query::next() {
  if (requests_.empty())
    return std::nullopt;
  auto result = std::move(requests_.front());
  requests_.pop_front();
  return result;
}

void series_query::rows_read(
  const request& x, const std::vector<std::optional<storage::row>>& rows) {
  const auto& run = runs_.at(x.run);
  const auto is_of_node = what_.service.empty() || x.without_bytes;
  for (std::size_t i = 0; i < std::min(rows.size(), x.keys.size()); ++i) {
    if (!rows[i])
      continue;
    const auto cell = what_.summed ? 0 : x.first + i - what_.first;
    if (is_of_node)
      table_.reported(run, cell, rows[i]->type == last_minute_type);
    if (!x.without_bytes)
      if (const auto row = decode_series_row(rows[i]->bytes))
        table_.add(run.name, cell, *row);
  }
}

expected<series_window> window_of(
  const series_config& config, wall_point now, std::uint32_t minutes, std::uint32_t hours,
  bool running) {
  const auto settled = now.time_since_epoch() - settling;
  const auto end = static_cast<std::uint32_t>(
    std::chrono::floor<std::chrono::minutes>(settled).count());
  if (minutes > 0 && hours > 0)
    return fail(ec::invalid_argument, "ask for minutes or for hours, not for both");
  if (hours == 0) {
    const auto count = minutes == 0 ? minutes_default : minutes;
    if (count > config.keep_minutes / 1min)
      return outdated("the metrics of minutes", config.keep_minutes, "ask for hours");
    return series_window{series_step::minute, end - count, count, count * 60};
  }
  if (hours > config.keep_hours / 1h)
    return outdated("metrics", config.keep_hours, "metrics.keep_hours sets this");
  const auto last = end / minutes_of_hour + (running ? 1 : 0);
  const auto first = last - hours;
  const auto until = running ? end : last * minutes_of_hour;
  return series_window{
    series_step::hour, first, hours, (until - first * minutes_of_hour) * 60};
}

expected<bool> is_provider(std::string_view side) {
  if (side.empty() || side == "caller" || side == "provider")
    return side == "provider";
  return fail(
    ec::invalid_argument,
    "'" + std::string{side} + "' is no side; write 'caller' or 'provider'");
}

} // namespace troupe::monitor
