#include "monitor/alerts/alert_tracker.hpp"

#include <algorithm>
#include <set>

namespace troupe::monitor {

bool alert_tracker::is_raised(const alert_state& state, const key& x) {
  return std::ranges::any_of(state.alerts, [&](const alert& each) {
    return x == key{each.what.condition, each.what.subject};
  });
}

alert_state alert_tracker::checked(
  alert_state before, const std::vector<finding>& met, time_point now, wall_point wall) {
  auto state = std::move(before);
  auto keys = std::set<key>{};
  for (const auto& x : met)
    keys.emplace(x.condition, x.subject);
  std::erase_if(met_since_, [&](const auto& x) { return !keys.contains(x.first); });
  std::erase_if(well_since_, [&](const auto& x) {
    return keys.contains(x.first) || !is_raised(state, x.first);
  });
  for (const auto& x : met) {
    const auto& began
      = met_since_.try_emplace({x.condition, x.subject}, beginning{now, wall})
          .first->second;
    if (
      is_raised(state, {x.condition, x.subject})
      || now - began.at < config_.raise_after(x.condition)
      || state.alerts.size() >= alerts_max)
      continue;
    const auto is_new = x.raised_as == 0;
    state.alerts.push_back(
      {is_new ? ++state.last_id : x.raised_as,
       {x.condition, x.subject, x.text},
       began.wall});
    if (is_new)
      state.notices.push_back({state.alerts.back(), false, wall});
  }
  end_alerts(state, now, wall);
  return state;
}

void alert_tracker::end_alerts(alert_state& state, time_point now, wall_point wall) {
  std::erase_if(state.alerts, [&](const alert& x) {
    const auto of = key{x.what.condition, x.what.subject};
    if (met_since_.contains(of))
      return false;
    const auto since = well_since_.try_emplace(of, now).first->second;
    if (now - since < config_.end_after)
      return false;
    state.notices.push_back({x, true, wall});
    return true;
  });
}

} // namespace troupe::monitor
