#include "monitor/alerts/alert_tracker.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::monitor {

namespace {

// Texts with figures differ at each check, and each new text is a write to the catalog.
constexpr auto intervals_between_texts = 5;

} // namespace

bool alert_tracker::is_raised(const alert_state& state, const key& x) {
  return std::ranges::any_of(state.alerts, [&](const alert& each) {
    return x == key{each.what.condition, each.what.subject};
  });
}

alert_state alert_tracker::checked(
  alert_state before, const std::vector<finding>& met, time_point now, wall_point wall) {
  auto state = std::move(before);
  auto texts = text_map{};
  for (const auto& x : met)
    texts.try_emplace({x.condition, x.subject}, x.text);
  weigh(texts, now);
  std::erase_if(well_since_, [&](const auto& x) {
    return texts.contains(x.first) || !is_raised(state, x.first);
  });
  renew_texts(state, texts, now);
  for (const auto& x : met) {
    const auto& known
      = watched_.try_emplace({x.condition, x.subject}, history{wall}).first->second;
    if (
      is_raised(state, {x.condition, x.subject})
      || known.excess < config_.raise_after(x.condition)
      || state.alerts.size() >= alerts_max)
      continue;
    const auto is_new = x.raised_as == 0;
    state.alerts.push_back(
      {is_new ? ++state.last_id : x.raised_as,
       {x.condition, x.subject, x.text},
       known.since});
    if (is_new)
      state.notices.push_back({state.alerts.back(), false, wall});
  }
  end_alerts(state, texts, now, wall);
  return state;
}

/// If two checks in a row differ, the time between them counts for neither side.
void alert_tracker::weigh(const text_map& met, time_point now) {
  const auto passed = now - std::exchange(checked_at_, now);
  for (auto i = watched_.begin(); i != watched_.end();) {
    auto& x = i->second;
    const auto was_met = std::exchange(x.is_met, met.contains(i->first));
    const auto stays_absent = !was_met && !x.is_met;
    if (was_met && x.is_met)
      x.excess = std::min(x.excess + passed, config_.raise_after(i->first.first));
    else if (stays_absent)
      x.excess -= passed;
    i = stays_absent && x.excess <= duration{0} ? watched_.erase(i) : std::next(i);
  }
}

void alert_tracker::renew_texts(alert_state& state, const text_map& met, time_point now) {
  if (now < renew_texts_at_)
    return;
  for (auto& x : state.alerts) {
    const auto found = met.find({x.what.condition, x.what.subject});
    if (found == met.end() || found->second == x.what.text)
      continue;
    x.what.text = found->second;
    renew_texts_at_ = now + intervals_between_texts * duration{config_.interval};
  }
}

void alert_tracker::end_alerts(
  alert_state& state, const text_map& met, time_point now, wall_point wall) {
  std::erase_if(state.alerts, [&](const alert& x) {
    const auto of = key{x.what.condition, x.what.subject};
    if (met.contains(of))
      return false;
    const auto since = well_since_.try_emplace(of, now).first->second;
    if (now - since < config_.end_after)
      return false;
    state.notices.push_back({x, true, wall});
    watched_.erase(of); // The next alert needs the whole wait again.
    return true;
  });
}

} // namespace troupe::monitor
