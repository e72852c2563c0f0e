#include "router/jobs/time_zone.hpp"

#include "router/jobs/time_zone_rules.hpp"

namespace troupe::jobs {

namespace {

using std::chrono::seconds;
using std::chrono::sys_days;
using std::chrono::sys_seconds;
using std::chrono::year;

// Far enough that a job never gets there, and near enough to add an offset.
constexpr auto first_moment = sys_seconds{sys_days{year{1} / 1 / 1}};
constexpr auto last_moment = sys_seconds{sys_days{year{9999} / 1 / 1}};

sys_seconds moment_of(absl::Time x) {
  return sys_seconds{seconds{absl::ToUnixSeconds(x)}};
}

} // namespace

time_zone::time_zone() : time_zone{rules{absl::UTCTimeZone()}} {}

time_zone::time_zone(const rules& x) : rules_{std::make_shared<rules>(x)} {}

time_zone::span time_zone::at(sys_seconds x) const {
  const auto& zone = rules_->zone;
  const auto when = absl::FromUnixSeconds(x.time_since_epoch().count());
  auto result = span{first_moment, last_moment, seconds{zone.At(when).offset}};
  // Both functions skip a change at the very time that they are given.
  auto change = absl::TimeZone::CivilTransition{};
  if (zone.PrevTransition(when + absl::Seconds(1), &change))
    result.begin = moment_of(zone.At(change.to).trans);
  if (zone.NextTransition(when, &change))
    result.end = moment_of(zone.At(change.to).trans);
  return result;
}

sys_seconds time_zone::to_utc(std::chrono::local_seconds x) const {
  const auto local = absl::CivilSecond{1970} + x.time_since_epoch().count();
  return moment_of(absl::FromCivil(local, rules_->zone));
}

} // namespace troupe::jobs
