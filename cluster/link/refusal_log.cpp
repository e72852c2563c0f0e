#include "cluster/link/refusal_log.hpp"

#include <algorithm>
#include <utility>

namespace troupe::cluster {

namespace {

bool needs_a_person(ec code) {
  return code == ec::foreign_cluster || code == ec::version_mismatch || code == ec::in_use
         || code == ec::unauthorized || code == ec::invalid_config;
}

} // namespace

std::optional<refusal_log::line> refusal_log::refused(const error& why, time_point now) {
  if (!needs_a_person(code_of(why)))
    return std::nullopt;
  auto text = render(why);
  if (std::ranges::find(logged_, text) != logged_.end())
    return std::nullopt;
  const auto suppressed = lines_.take(now);
  if (!suppressed)
    return std::nullopt;
  if (logged_.size() == refusals_remembered_max)
    logged_.pop_front();
  logged_.push_back(text);
  return line{std::move(text), *suppressed};
}

} // namespace troupe::cluster
