#include "router/actors/jobs/schedule.hpp"

#include <chrono>

namespace troupe::jobs {

namespace {

using std::chrono::local_seconds;
using std::chrono::seconds;
using std::chrono::sys_seconds;

local_seconds to_local(sys_seconds x, seconds offset) {
  return local_seconds{x.time_since_epoch() + offset};
}

sys_seconds
next_time_of_day(const cron_expression& when, const time_zone& where, sys_seconds after) {
  auto local = to_local(after, where.at(after).offset);
  while (true) {
    local = when.next_after(local);
    // Not if the clocks show this time again.
    if (const auto result = where.to_utc(local); result > after)
      return result;
  }
}

sys_seconds next_of_frequency(
  const cron_expression& when, const time_zone& where, sys_seconds after) {
  for (auto span = where.at(after);; span = where.at(span.end)) {
    const auto local = when.next_after(to_local(after, span.offset));
    const auto result = sys_seconds{local.time_since_epoch() - span.offset};
    if (result < span.end)
      return result;
    after = span.end - seconds{1}; // The end itself may be due, with the next offset.
  }
}

} // namespace

wall_point schedule::next_of(const local_times& of, wall_point after) {
  const auto from = sys_seconds{std::chrono::floor<seconds>(after.time_since_epoch())};
  const auto result = of.when.is_frequency() ? next_of_frequency(of.when, *of.where, from)
                                             : next_time_of_day(of.when, *of.where, from);
  return wall_point{result.time_since_epoch()};
}

std::optional<wall_point> schedule::next_after(wall_point x) const {
  if (const auto* times = std::get_if<local_times>(&what_))
    return next_of(*times, x);
  if (const auto* single = std::get_if<wall_point>(&what_))
    return x < *single ? std::optional{*single} : std::nullopt;
  const auto& [length, first] = std::get<interval>(what_);
  if (x < first)
    return first;
  const auto last = first + (x - first) / length * length;
  if (last > wall_point::max() - length)
    return std::nullopt;
  return last + length;
}

bool schedule::is_too_far(wall_point due, wall_point now) const {
  using namespace std::chrono_literals;
  if (const auto* times = std::get_if<local_times>(&what_)) {
    const auto tolerance = times->when.is_frequency() ? duration{1min} : duration{3h};
    return due > now + tolerance && due > next_of(*times, now + tolerance);
  }
  // The node that has added the job may be a little ahead of its master.
  const auto* repeated = std::get_if<interval>(&what_);
  return repeated != nullptr && due - now - 1s > repeated->length;
}

// Searches by halves, because there may be millions of due times since an outage began.
wall_point schedule::last_until(wall_point due, wall_point end) const {
  for (auto low = due, high = end; low < high;) {
    const auto middle = low + (high - low) / 2;
    const auto next = next_after(middle);
    if (next && *next <= end)
      low = due = *next;
    else
      high = middle;
  }
  return due;
}

std::string_view to_string(missed_runs x) {
  switch (x) {
    case missed_runs::coalesce:
      return "coalesce";
    case missed_runs::fire_now:
      return "fire_now";
    case missed_runs::skip:
      return "skip";
  }
  return "unknown";
}

due_step step_at(
  const schedule& of, wall_point due, wall_point now, missed_runs how,
  duration punctual) {
  if (how == missed_runs::fire_now)
    return {due, of.next_after(due)};
  auto last = due;
  auto next = of.next_after(due);
  if (next && *next <= now) {
    last = of.last_until(*next, now);
    next = of.next_after(last);
  }
  if (how == missed_runs::skip && now - last > punctual)
    return {std::nullopt, next};
  return {last, next};
}

} // namespace troupe::jobs
