#include "router/jobs/time_zone.hpp"

namespace troupe::jobs {

namespace {

using std::chrono::seconds;
using std::chrono::sys_days;
using std::chrono::sys_seconds;
using std::chrono::year;

// Far enough that a job never gets there, and near enough to add an offset.
constexpr auto first_moment = sys_seconds{sys_days{year{1} / 1 / 1}};
constexpr auto last_moment = sys_seconds{sys_days{year{9999} / 1 / 1}};

} // namespace

time_zone::span time_zone::at(sys_seconds x) const {
  auto result = span{first_moment, last_moment, seconds{rules_.lookup(x).offset}};
  // Both functions skip a change at the very time that they are given.
  auto change = cctz::time_zone::civil_transition{};
  if (rules_.prev_transition(x + seconds{1}, &change))
    result.begin = rules_.lookup(change.to).trans;
  if (rules_.next_transition(x, &change))
    result.end = rules_.lookup(change.to).trans;
  return result;
}

sys_seconds time_zone::to_utc(std::chrono::local_seconds x) const {
  return cctz::convert(cctz::civil_second{1970} + x.time_since_epoch().count(), rules_);
}

} // namespace troupe::jobs
