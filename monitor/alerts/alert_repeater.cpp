#include "monitor/alerts/alert_repeater.hpp"

#include <algorithm>

namespace troupe::monitor {

std::vector<notice>
alert_repeater::due(const input& in, time_point now, wall_point wall) {
  // Alertmanager has ended these by itself.
  std::erase_if(
    repeated_, [&](const auto& x) { return now - x.second.at >= lifetime(); });
  auto result = std::vector<notice>{};
  for (auto& entry : repeated_) {
    auto& x = entry.second;
    const auto is_it
      = [&x](const alert& other) { return is_same(other.what, x.what.what); };
    x.has_ended
      = std::ranges::none_of(in.own, is_it) && std::ranges::none_of(in.stored, is_it);
    if (x.has_ended)
      result.push_back({x.what, true, wall});
  }
  if (result.empty() && now < again_at_)
    return result;
  auto standing = in.own;
  if (in.answers_for_stored)
    standing.insert(standing.end(), in.stored.begin(), in.stored.end());
  for (const auto& x : standing) {
    repeated_.insert_or_assign(key{x.what.condition, x.what.subject}, repeated{x, now});
    result.push_back({x, false, wall});
  }
  return result;
}

void alert_repeater::accepted(time_point now) {
  again_at_ = now + interval_;
  std::erase_if(repeated_, [](const auto& x) { return x.second.has_ended; });
}

} // namespace troupe::monitor
