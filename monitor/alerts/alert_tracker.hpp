/// Debounces the cluster's health checks: decides when problems (conditions) raise and end alerts.
/// A condition raises an alert once it has been met for some time longer than it has been absent.
/// The alert ends when the condition has not been met for some time. So a condition that holds most
/// of the time raises one alert, and a short one raises none.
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
  /// Also renews the texts of standing alerts, at most once in five intervals, without a notice.
  [[nodiscard]] alert_state checked(
    alert_state before, const std::vector<finding>& met, time_point now, wall_point wall);

  /// Whether a condition was met recently. Rare checks would misjudge for how long it is met.
  [[nodiscard]] bool is_watching() const { return !watched_.empty(); }

private:
  using key = std::pair<alert_condition, std::string>; // Condition, subject.
  using text_map = std::map<key, std::string>;

  struct history {
    wall_point since;
    duration excess{};  // Time met minus time absent; at most `raise_after`.
    bool is_met = true; // At the last check.
  };

  [[nodiscard]] static bool is_raised(const alert_state& state, const key& x);
  void weigh(const text_map& met, time_point now);
  void renew_texts(alert_state& state, const text_map& met, time_point now);
  void
  end_alerts(alert_state& state, const text_map& met, time_point now, wall_point wall);

  alerts_config config_;
  time_point checked_at_{};
  time_point renew_texts_at_{};
  std::map<key, history> watched_;
  std::map<key, time_point> well_since_; // Only conditions with an alert.
};

} // namespace troupe::monitor
