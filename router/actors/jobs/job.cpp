#include "router/actors/jobs/job.hpp"

#include "actors/base/bytes.hpp"

#include <algorithm>
#include <utility>

namespace troupe::jobs {

std::string_view to_string(job_action x) {
  switch (x) {
    case job_action::call:
      return "call";
    case job_action::message:
      return "message";
    case job_action::get:
      return "get";
    case job_action::post:
      return "post";
  }
  return "unknown";
}

std::string_view to_string(overlap_rule x) {
  switch (x) {
    case overlap_rule::skip:
      return "skip";
    case overlap_rule::queue:
      return "queue";
    case overlap_rule::allow:
      return "allow";
  }
  return "unknown";
}

std::string_view to_string(crash_rule x) {
  return x == crash_rule::skip ? "skip" : "repeat";
}

std::string_view to_string(run_outcome x) {
  switch (x) {
    case run_outcome::done:
      return "done";
    case run_outcome::failed:
      return "failed";
    case run_outcome::unknown:
      break;
    case run_outcome::skipped:
      return "skipped";
  }
  return "unknown";
}

const job_run* last_run(const job& x) {
  const auto found
    = std::find_if(x.history.rbegin(), x.history.rend(), [](const job_run& run) {
        return run.outcome != run_outcome::skipped;
      });
  return found == x.history.rend() ? nullptr : &*found;
}

std::string run_id(std::string_view name, wall_point due, std::uint32_t attempt) {
  auto result = std::string{name} + "/" + std::to_string(storage::to_wall_ms(due));
  return attempt == 1 ? result : result + "/" + std::to_string(attempt);
}

duration delay_of(std::string_view name, const job_spec& x) {
  using std::chrono::milliseconds;
  const auto window = to_milliseconds(x.spread);
  return milliseconds{window > 0 ? crc32c(as_bytes(name)) % window : 0};
}

expected<schedule> schedule_of(const job_spec& x, time_zones& zones) {
  if (x.cron.empty())
    return x.every > duration::zero() ? schedule::every(x.every, x.at)
                                      : schedule::once(x.at);
  auto where = zones.find(x.zone);
  if (!where)
    return std::move(where.error());
  auto when = cron_expression::parse(x.cron);
  if (!when)
    return std::move(when.error());
  return schedule::by(*when, std::move(*where));
}

bool is_ahead(const job& x, const schedule& when, wall_point now) {
  return x.next && !x.paused && when.is_too_far(*x.next, now);
}

void turn_back(job& x, const schedule& when, wall_point now) {
  const auto from = std::chrono::floor<std::chrono::milliseconds>(now);
  x.last = std::min<wall_point>(x.last, from);
  x.queued_until = std::min<wall_point>(x.queued_until, from);
  if (!x.spec.cron.empty()) {
    x.next = when.next_after(from);
    return;
  }
  const auto shifts_phase = (from - x.spec.at) % x.spec.every != duration::zero();
  x.spec.at = shifts_phase ? from : from - std::chrono::milliseconds{2};
  x.last = std::min(x.last, x.spec.at);
  x.next = x.spec.at + x.spec.every;
}

std::vector<wall_point> next_starts(
  std::string_view name, const job& x, std::size_t count_max, time_zones& zones) {
  auto result = std::vector<wall_point>{};
  const auto when = schedule_of(x.spec, zones);
  if (!when || x.paused)
    return result;
  for (auto due = x.next; due && result.size() < count_max; due = when->next_after(*due))
    result.push_back(*due + delay_of(name, x.spec));
  return result;
}

} // namespace troupe::jobs
