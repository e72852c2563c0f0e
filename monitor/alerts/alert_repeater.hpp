/// Decides which alerts a node posts to Alertmanager again, which ends those that are not repeated.
///
/// The master of the catalog repeats the stored alerts, and each node its own. While the catalog
/// has no master, all nodes repeat the stored alerts that they have read last: an outage must not
/// look like the end of the alerts before it. These may be outdated, so a node also ends what it
/// has repeated, when it learns that it is over.
///
/// Pure. Not thread-safe.
#pragma once

#include "actors/base/time.hpp"
#include "monitor/alerts/alert.hpp"

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace troupe::monitor {

class alert_repeater {
public:
  struct input {
    std::vector<alert> own{};
    std::vector<alert> stored{};
    bool answers_for_stored = false; ///< This node is the master, or there is none.
  };

  explicit alert_repeater(duration interval) : interval_{interval} {}

  /// For how long a post keeps an alert standing. Three posts in a row may fail.
  [[nodiscard]] duration lifetime() const { return 4 * interval_; }

  /// Returns what to post now, or nothing. Until `accepted`, a further call returns it again.
  [[nodiscard]] std::vector<notice> due(const input& in, time_point now, wall_point wall);

  /// The result of the last call of `due` has arrived.
  void accepted(time_point now);

private:
  struct repeated {
    alert what;
    time_point at;
    bool has_ended = false;
  };
  using key = std::pair<alert_condition, std::string>; // Its subject.

  duration interval_;
  time_point again_at_{};
  std::map<key, repeated> repeated_;
};

} // namespace troupe::monitor
