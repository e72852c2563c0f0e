/// A node's metrics in the style of Prometheus: counters, gauges and histograms with labels.
///
/// A component declares its metrics in one struct and creates it once:
///
///     struct probe_metrics {
///       explicit probe_metrics(metrics_registry& r)
///         : probes{r.make_counter("troupe_cluster_probes_total", "Probes sent.")},
///           rtt{r.make_histogram("troupe_cluster_probe_rtt_seconds", "...")} {}
///       counter& probes;
///       histogram& rtt;
///     };
///
/// Thread-safe. Recording a value is lock-free; creating a metric and taking a snapshot
/// lock a mutex. A histogram takes 5 KiB.
///
/// Metrics of `make_...` live as long as their registry. So the values of their labels must
/// come from a small bounded set, such as methods or shards. Metrics of `own_...` live as long
/// as somebody owns them: use these for what comes and goes, such as servers.
#pragma once

#include "actors/base/time.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace troupe {

/// Reports the next change of some metrics, so that nobody needs a timer to notice it.
/// See `metrics_registry::watch`. Thread-safe.
class metrics_alarm {
public:
  /// Arms the alarm: the next thread that changes a watched metric calls `tell`, once. `tell` must
  /// be quick, not throw, and not use this alarm. After `set(nullptr)` has returned, no call runs.
  void set(std::function<void()> tell);

  /// Fires the alarm, if armed. Watched metrics call this.
  void changed() noexcept {
    if (is_set_.load(std::memory_order_relaxed))
      ring();
  }

private:
  void ring() noexcept;

  std::atomic<bool> is_set_{false};
  std::mutex mutex_;
  std::function<void()> tell_;
};

/// Counts events. Never decreases.
class counter {
public:
  void add(std::uint64_t n = 1) noexcept {
    value_.fetch_add(n, std::memory_order_relaxed);
    if (auto* alarm = alarm_.load(std::memory_order_relaxed); alarm != nullptr && n > 0)
      alarm->changed();
  }
  [[nodiscard]] std::uint64_t value() const noexcept {
    return value_.load(std::memory_order_relaxed);
  }

private:
  friend class metrics_registry;

  std::atomic<std::uint64_t> value_{0};
  std::atomic<metrics_alarm*> alarm_{nullptr};
};

/// A value that goes up and down.
class gauge {
public:
  void set(double x) noexcept { value_.store(x, std::memory_order_relaxed); }
  void add(double x) noexcept { value_.fetch_add(x, std::memory_order_relaxed); }
  [[nodiscard]] double value() const noexcept {
    return value_.load(std::memory_order_relaxed);
  }

private:
  std::atomic<double> value_{0};
};

/// Maps values to the buckets of a histogram. Each power of two is divided into 16 buckets of equal
/// width, so a bucket's width is at most 1/16 of its smallest value. The values 0 to 15 have
/// buckets of their own. Source: HdrHistogram (Gil Tene), with 4 bits of precision.
struct histogram_layout {
  static constexpr unsigned precision_bits = 4;
  /// Larger values are counted as this one, which is 73 minutes in nanoseconds, or 4 TiB.
  static constexpr std::uint64_t value_max = (std::uint64_t{1} << 42) - 1;
  static constexpr std::size_t bucket_count = std::size_t{42 - 4 + 1} << precision_bits;

  [[nodiscard]] static std::size_t bucket_of(std::uint64_t value) noexcept;
  /// Return the smallest and the largest value of a bucket.
  [[nodiscard]] static std::uint64_t lowest_of(std::size_t bucket) noexcept;
  [[nodiscard]] static std::uint64_t highest_of(std::size_t bucket) noexcept;
};

/// The content of a histogram at one moment. Snapshots of several nodes or time intervals
/// can be merged.
class histogram_snapshot {
public:
  void merge(const histogram_snapshot& other);

  /// Returns the values recorded after `earlier`, a previous snapshot of the same histogram. The
  /// maximum of the result is the upper bound of its bucket, not an exact value.
  [[nodiscard]] histogram_snapshot since(const histogram_snapshot& earlier) const;

  [[nodiscard]] std::uint64_t count() const noexcept { return count_; }
  [[nodiscard]] std::uint64_t sum() const noexcept { return sum_; }
  [[nodiscard]] std::uint64_t max() const noexcept { return max_; }
  [[nodiscard]] double mean() const noexcept;

  /// Returns the `q`-quantile; 0.99 gives the 99th percentile. The result is at most 1/16
  /// too high, and 0 if nothing was recorded.
  /// @pre 0 <= q <= 1.
  [[nodiscard]] std::uint64_t quantile(double q) const;

  /// Returns how many values are at most `bound`, for the cumulative buckets of
  /// Prometheus. All values in the bucket of `bound` are included.
  [[nodiscard]] std::uint64_t count_up_to(std::uint64_t bound) const noexcept;

  /// The counts by the number of the bucket, up to the highest one that is not empty.
  [[nodiscard]] const std::vector<std::uint64_t>& buckets() const { return buckets_; }

  bool operator==(const histogram_snapshot&) const = default;

private:
  friend class histogram;

  std::vector<std::uint64_t> buckets_; // Ends with the highest bucket that is not empty.
  std::uint64_t count_ = 0;
  std::uint64_t sum_ = 0;
  std::uint64_t max_ = 0;
};

/// Records the distribution of latencies or sizes.
class histogram {
public:
  void record(std::uint64_t value) noexcept;
  /// Records the duration in nanoseconds. Negative durations count as 0.
  void record(duration value) noexcept;
  /// Records `count` equal durations in one step.
  void record(duration value, std::uint64_t count) noexcept;
  [[nodiscard]] histogram_snapshot snapshot() const;

private:
  friend class metrics_registry;

  void add(std::uint64_t value, std::uint64_t count) noexcept;

  std::array<std::atomic<std::uint64_t>, histogram_layout::bucket_count> buckets_{};
  std::atomic<std::uint64_t> sum_{0};
  std::atomic<std::uint64_t> max_{0};
  std::atomic<metrics_alarm*> alarm_{nullptr};
};

/// Label names and values, for example {{"method", "Order"}}.
using metric_labels = std::map<std::string, std::string>;

/// The value of one counter (integer), gauge (double) or histogram in a snapshot.
struct metric_sample {
  metric_labels labels;
  std::variant<std::uint64_t, double, histogram_snapshot> value;
  /// Changes when the metric is destroyed and created again, so that readers can detect the reset.
  std::uint64_t instance = 0;
};

enum class metric_kind { counter, gauge, histogram };

/// All metrics with the same name.
struct metric_family {
  std::string name;
  std::string help;
  metric_kind kind{};
  std::vector<metric_sample> samples; ///< Ordered by labels.
};

/// The values of all metrics of a registry, ordered by name.
using metrics_snapshot = std::vector<metric_family>;

/// Owns the metrics of one node.
class metrics_registry {
public:
  /// Return the metric with this name and these labels. Create it if it does not exist.
  /// @pre the name is `troupe_<folder>_<what>_<unit>`; the name of a counter ends in
  /// `_total`, that of a histogram in `_seconds` (for durations) or `_bytes`. All metrics
  /// with the same name have the same kind and help.
  counter& make_counter(
    const std::string& name, const std::string& help, metric_labels labels = {});
  gauge&
  make_gauge(const std::string& name, const std::string& help, metric_labels labels = {});
  histogram& make_histogram(
    const std::string& name, const std::string& help, metric_labels labels = {});

  /// Like `make_...`, but the metric ends with its last owner, which may outlive the registry.
  [[nodiscard]] std::shared_ptr<counter>
  own_counter(const std::string& name, const std::string& help, metric_labels labels);
  [[nodiscard]] std::shared_ptr<gauge>
  own_gauge(const std::string& name, const std::string& help, metric_labels labels);
  [[nodiscard]] std::shared_ptr<histogram>
  own_histogram(const std::string& name, const std::string& help, metric_labels labels);

  [[nodiscard]] metrics_snapshot snapshot() const;

  /// Return the sum of the counters or histograms of `make_...` with this name, which never
  /// decreases. Much cheaper than a snapshot. Only counters that have all of `labels` count.
  [[nodiscard]] std::uint64_t
  counted(const std::string& name, const metric_labels& labels = {}) const;
  [[nodiscard]] histogram_snapshot recorded(const std::string& name) const;

  /// From now on, the counters and histograms of `make_...` with this name report their changes
  /// to `alarm`. So do those that are created later.
  void watch(const std::string& name);
  [[nodiscard]] metrics_alarm& alarm() { return alarm_; }

private:
  // A counter, gauge or histogram, as the kind of its family says.
  struct metric {
    std::weak_ptr<void> value;
    std::shared_ptr<void> kept; // Null if only its owners keep it.
    std::uint64_t instance = 0;
  };

  struct family {
    std::string help;
    metric_kind kind{};
    std::map<metric_labels, metric> metrics; // Some may have ended.
  };

  template <class Metric>
  std::shared_ptr<Metric> find_or_make(
    const std::string& name, const std::string& help, metric_kind kind,
    metric_labels labels, bool keeps);

  void connect_alarm(const metric& x, metric_kind kind);

  metrics_alarm alarm_;
  std::set<std::string> watched_;
  mutable std::mutex mutex_;
  mutable std::map<std::string, family> families_; // A snapshot removes what has ended.
  std::uint64_t last_instance_ = 0;
};

} // namespace troupe
