/// Raises alerts on this node when the master of the catalog (metadata shard), which normally
/// raises them, cannot. There are two cases:
/// - The catalog has no master. All nodes derive the same alert id from the last master's epoch.
/// - A module of this node reports a problem (a *trouble*) that the stored alerts lack, either
///   without a master or after several checks, as older masters ignore troubles. A master that
///   learns of such an alert stores it under the same id, and later ends it.
/// Does no I/O. Not thread-safe.
#pragma once

#include "actors/base/time.hpp"
#include "monitor/alerts/alert.hpp"
#include "monitor/alerts/alerts_config.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::monitor {

class own_alerts {
public:
  /// Locally raised alerts have ids from here on. A master assigns smaller ids.
  static constexpr auto first_id = std::uint64_t{1'000'000'000};

  struct input {
    bool has_master = true; ///< Whether the catalog has a master.
    /// The election number of the catalog's last master. 0: there has been none.
    std::uint64_t epoch = 0;
    std::vector<finding> troubles{};
    std::vector<alert> stored{}; ///< The catalog's alerts, as last read.
  };

  struct output {
    std::vector<notice> notices; ///< Log and post them.
    bool has_new_report = false; ///< A trouble is new: ask the master for a check.
  };

  own_alerts(alerts_config config, std::string node)
      : config_{std::move(config)}, node_{std::move(node)} {}

  /// Raises and ends this node's alerts according to `in`. Call it periodically.
  [[nodiscard]] output look(const input& in, time_point now, wall_point wall);

  /// Returns the troubles for the master. An ended trouble stays until it has raised an alert.
  [[nodiscard]] std::vector<finding> troubles() const;

  /// Merges this node's alerts with `stored`: critical ones first, then the oldest. If `stored` may
  /// be stale (not `is_recent`), keeps only those of its alerts that this node can confirm.
  [[nodiscard]] std::vector<alert> with(std::vector<alert> stored, bool is_recent) const;

  /// Marks a local alert as acknowledged and returns it, or none if `id` is unknown.
  std::optional<alert> acknowledge(std::uint64_t id, const std::string& author);

  /// Whether this node has raised the alert that the catalog has no master.
  [[nodiscard]] bool tells_of_outage() const { return outage_.raised.has_value(); }
  /// Whether this node is tracking any trouble.
  [[nodiscard]] bool has_reports() const { return !reports_.empty(); }

private:
  struct watch {
    finding what{};
    time_point since{};
    wall_point since_wall{};
    std::optional<time_point> well_since{}; ///< None: the condition is met.
    std::optional<alert> raised{};
    bool is_stored = false;
  };
  using key = std::pair<alert_condition, std::string>; // Condition, subject.

  void look_at_catalog(const input& in, time_point now, wall_point wall, output& out);
  /// Returns whether the reported condition must be remembered.
  bool look_at(watch& x, const input& in, time_point now, wall_point wall, output& out);

  alerts_config config_;
  std::string node_;
  watch outage_{.well_since = time_point{}};
  std::map<key, watch> reports_;
};

} // namespace troupe::monitor
