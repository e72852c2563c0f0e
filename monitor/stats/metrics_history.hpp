/// Keeps in memory how much each counter and histogram of a node grew in each recent minute, so
/// that recent rates and percentiles can be shown. The caller supplies a snapshot of all metrics
/// every minute. Gauges are ignored, because they have no rate. Does no I/O. Not thread-safe.
///
/// Invariants: the stored minutes have no gaps. There are at most `minutes_max`, and they
/// take at most `bytes_max`. Cost: a metric takes memory only for the minutes in which it
/// changed, and none when it has ended. `minute_ended` is O(metrics); `window` also adds up the
/// stored minutes of each metric.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/metrics.hpp"
#include "actors/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::monitor {

struct metrics_history_config {
  /// The maximum number of complete minutes that are stored.
  std::size_t minutes_max = 60;

  /// The maximum memory for the stored minutes. When it is full, the oldest minutes are
  /// removed. A histogram that changes takes up to 5 KiB per minute, a counter about 50
  /// bytes.
  std::size_t bytes_max = 64U << 20;

  /// Returns ec::invalid_config for the first invalid value, or none.
  [[nodiscard]] error validate() const;
};

/// The increase of a metric: a number of events for counters, a distribution for
/// histograms.
using metric_increase = std::variant<std::uint64_t, histogram_snapshot>;

/// The increase of all metrics in the time before a query.
struct metrics_window {
  struct row {
    std::string name;
    metric_labels labels;
    metric_increase added;
  };

  duration length{};     ///< The time that the window covers.
  std::vector<row> rows; ///< Ordered by name and labels. Includes unchanged metrics.
};

class metrics_history {
public:
  /// Starts the first minute. Values in `all`, the current snapshot, belong to no minute.
  /// @pre `config` is valid.
  metrics_history(
    metrics_history_config config, const metrics_snapshot& all, time_point now);

  /// Ends the current minute, regardless of its actual length, and starts the next.
  /// @pre `all` is a later snapshot of the same registry.
  void minute_ended(const metrics_snapshot& all, time_point now);

  /// Returns the increase in the current minute and the `minute_count` complete minutes
  /// before it, or as many as are stored.
  /// @pre `all` is a later snapshot of the same registry.
  [[nodiscard]] metrics_window
  window(std::size_t minute_count, const metrics_snapshot& all, time_point now) const;

  [[nodiscard]] std::size_t minutes_count() const { return begins_.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
  using series_key = std::pair<std::string, metric_labels>;

  struct minute_increase {
    std::uint64_t minute;
    metric_increase added;
  };

  struct series {
    metric_increase total;      // At the start of the current minute.
    std::uint64_t instance = 0; // Identifies the metric that had the value.
    std::uint64_t seen = 0;     // The last minute in which there was such a metric.
    std::deque<minute_increase> minutes;
  };

  void drop_ended();
  void drop_oldest();

  metrics_history_config config_;
  std::map<series_key, series> series_;
  std::deque<time_point> begins_; // When each stored minute began.
  time_point running_since_;
  std::uint64_t running_ = 0; // The number of the current minute.
  std::size_t bytes_ = 0;
};

} // namespace troupe::monitor
