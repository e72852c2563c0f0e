/// Turns a node's cumulative metrics into increases per minute and hour, for stored time series.
/// Minutes follow the wall clock, so they match on all nodes. If the clock goes back, the current
/// minute lasts until the clock has passed it: no minute is recorded twice, and no event is lost.
/// But if the clock was over an hour ahead at the node's start, recording follows the new time.
///
/// Does no I/O. Not thread-safe. Cost: a minute is O(metrics). The memory is that of one snapshot
/// and of the figures of one hour.
#pragma once

#include "actors/base/metrics.hpp"
#include "actors/base/time.hpp"
#include "monitor/series/figures.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>

namespace troupe::monitor {

inline constexpr std::uint32_t minutes_of_hour = 60;
inline constexpr std::uint32_t minutes_of_day = 24 * 60;

/// What the process has used since its start.
struct process_usage {
  std::uint64_t cpu_ns = 0;
  std::uint64_t memory_bytes = 0; ///< At the moment.
};

/// Measurements that a `metrics_snapshot` lacks.
struct node_load {
  process_usage process;
  /// Replication lag by shard that this node leads: log records not on the slowest follower's disk.
  std::map<std::string, std::uint64_t> lags;
};

struct recorded_minute {
  struct rows {
    series_row minute;
    series_row hour; ///< This process's sum for the hour so far.
  };

  std::uint32_t number = 0; ///< Minutes since 1970.
  /// By service, only those that were called. "" has the node's totals, and is always present.
  std::map<std::string, rows> groups;
};

class series_recorder {
public:
  /// What was counted before this call is added to the first minute.
  series_recorder(time_point now, wall_point wall);

  /// Whether the running minute has ended.
  [[nodiscard]] bool is_over(wall_point wall) const;

  /// How long the running minute will last.
  [[nodiscard]] duration time_left(wall_point wall) const;

  /// Returns the running minute, and begins the next one.
  /// @pre `is_over(wall)`.
  [[nodiscard]] recorded_minute end_minute(
    const metrics_snapshot& all, const node_load& load, time_point now, wall_point wall);

  /// Returns the current, incomplete minute at shutdown. Record nothing afterwards.
  [[nodiscard]] recorded_minute
  finish(const metrics_snapshot& all, const node_load& load, time_point now);

private:
  using metric_total = std::variant<std::uint64_t, histogram_snapshot>;

  void take(const metric_family& family, std::uint64_t covered_ms, recorded_minute& to);

  std::uint32_t running_; // The number of the running minute.
  std::uint32_t first_;   // That of the first one.
  time_point since_;
  std::uint64_t cpu_ns_ = 0;
  std::map<std::pair<std::string, metric_labels>, metric_total> totals_;
  std::map<std::string, series_row> hour_;
};

} // namespace troupe::monitor
