/// Decides which alerts a node resends to Alertmanager, which expires alerts that are not resent.
///
/// The master of the catalog (the metadata shard) resends the stored alerts, and each node those
/// that it has raised itself. Without a master, all nodes resend the stored alerts that they read
/// last, so that an outage does not resolve them. That copy may be stale, so a node also posts the
/// end of any alert that it has resent. Does no I/O. Not thread-safe.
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
    std::vector<alert> own{};        ///< Active alerts that this node has raised itself.
    std::vector<alert> stored{};     ///< Active alerts as last read from the catalog.
    bool answers_for_stored = false; ///< This node is the master, or there is none.
  };

  explicit alert_repeater(duration interval) : interval_{interval} {}

  /// How long Alertmanager should keep a posted alert active. Allows three failed posts in a row.
  [[nodiscard]] duration lifetime() const { return 4 * interval_; }

  /// Returns what to post now, or nothing. Until `accepted`, a further call returns it again.
  [[nodiscard]] std::vector<notice> due(const input& in, time_point now, wall_point wall);

  /// Reports that Alertmanager has accepted the notices from the last call of `due`.
  void accepted(time_point now);

private:
  struct repeated {
    alert what;
    time_point at;
    bool has_ended = false;
  };
  using key = std::pair<alert_condition, std::string>; // Condition, subject.

  duration interval_;
  time_point again_at_{};
  std::map<key, repeated> repeated_;
};

} // namespace troupe::monitor
