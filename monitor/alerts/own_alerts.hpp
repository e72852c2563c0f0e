/// Decides which alerts a node raises by itself, because no master of the catalog does.
///
/// - That the catalog has no master. The id follows from the epoch of the last master, so all
///   nodes use the same.
/// - A reported condition of this node that the stored alerts lack, while there is no master, or after
///   some checks: a master of an earlier version does not know reported conditions. A master that hears of
///   such an alert stores it with its id, and is then the one that ends it.
///
/// Pure. Not thread-safe.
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
  /// The ids of these alerts are larger, and those that a master counts are smaller.
  static constexpr auto first_id = std::uint64_t{1'000'000'000};

  struct input {
    bool has_master = true;
    std::uint64_t epoch
      = 0; ///< The epoch of the catalog's last master. 0: there has been none.
    std::vector<finding> troubles{};
    std::vector<alert> stored{}; ///< As they were read last.
  };

  struct output {
    std::vector<notice> notices; ///< Log and post them.
    bool has_new_report = false; ///< Ask the master for a check.
  };

  own_alerts(alerts_config config, std::string node)
      : config_{std::move(config)}, node_{std::move(node)} {}

  [[nodiscard]] output look(const input& in, time_point now, wall_point wall);

  /// Returns what the master must know. A reported condition that has ended stays in the list until it has raised an alert.
  [[nodiscard]] std::vector<finding> troubles() const;

  /// The alerts to show: critical ones first, then the oldest. If `stored` may be outdated, only
  /// those of it that this node knows to be true.
  [[nodiscard]] std::vector<alert> with(std::vector<alert> stored, bool is_recent) const;

  /// Returns none if this node has no such alert.
  std::optional<alert> acknowledge(std::uint64_t id, const std::string& author);

  [[nodiscard]] bool tells_of_outage() const { return outage_.raised.has_value(); }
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
  using key = std::pair<alert_condition, std::string>; // Its subject.

  void look_at_catalog(const input& in, time_point now, wall_point wall, output& out);
  /// Returns whether the reported condition must be remembered.
  bool look_at(watch& x, const input& in, time_point now, wall_point wall, output& out);

  alerts_config config_;
  std::string node_;
  watch outage_{.well_since = time_point{}};
  std::map<key, watch> reports_;
};

} // namespace troupe::monitor
