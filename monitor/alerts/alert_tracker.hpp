/// Debounces the cluster's health checks: decides when problems (conditions) raise and end alerts.
/// A condition must be met for some time before it raises an alert, and the alert ends when the
/// condition has not been met for some time. So a condition that comes and goes raises one alert.
///
/// Does no I/O. Not thread-safe. Remembers only how long conditions have been met. The caller
/// stores the `alert_state`, and passes the previous state again if storing has failed.
#pragma once

#include "actors/base/time.hpp"
#include "monitor/alerts/alert.hpp"
#include "monitor/alerts/alerts_config.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace troupe::monitor {

class alert_tracker {
public:
  /// Further conditions raise no alert until others have ended.
  static constexpr auto alerts_max = std::size_t{300};

  explicit alert_tracker(alerts_config config) : config_{std::move(config)} {}

  /// Raises and ends alerts, given the conditions that are `met` now, and returns the new state.
  /// `wall` is the time of day. Appends to the state's `notices`, which the caller must post.
  [[nodiscard]] alert_state checked(
    alert_state before, const std::vector<finding>& met, time_point now, wall_point wall);

private:
  using key = std::pair<alert_condition, std::string>; // Condition, subject.

  struct beginning {
    time_point at;
    wall_point wall;
  };

  [[nodiscard]] static bool is_raised(const alert_state& state, const key& x);
  void end_alerts(alert_state& state, time_point now, wall_point wall);

  alerts_config config_;
  std::map<key, beginning> met_since_;
  std::map<key, time_point> well_since_; // Only conditions with an alert.
};

} // namespace troupe::monitor
