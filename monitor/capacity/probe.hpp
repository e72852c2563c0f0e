/// Finds out how many calls per second a service can execute.
///
/// Gives one instance a growing share of the real calls, until its response time reaches a
/// threshold. Its throughput at that point, scaled to all instances, is the capacity.
/// Does no I/O. Check `obstacle`, then call `measured` at short intervals. Not thread-safe.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace troupe::monitor {

struct capacity_probe_config {
  /// Response time that counts as too long. None: `threshold_factor` times the usual one.
  std::optional<duration> threshold;
  /// Less than `health.slow_factor`: callers stop using an instance that is slower.
  double threshold_factor = 4;

  /// How much each step raises the load. Larger takes less time; smaller overloads the
  /// instance less.
  double growth = 1.15;

  /// How long the baseline response time is measured.
  duration usual_for = std::chrono::seconds{5};
  duration step = std::chrono::milliseconds{1'500}; ///< Measuring time per weight.
  /// Measurements are ignored this long after a change, as callers may still use the old weight.
  duration settling = std::chrono::milliseconds{500};

  /// The probe ends after `slow_calls_wanted` calls above the threshold, or after `slow_max` there.
  /// If callers stop using the instance, `slow_calls_min` calls are enough.
  std::uint64_t slow_calls_wanted = 1'000;
  std::uint64_t slow_calls_min = 100;
  duration slow_max = std::chrono::seconds{5};

  /// The time limit, after which the probe ends with its estimate so far.
  duration length_max = std::chrono::minutes{2};
};

/// The load-balancing weights of the service's instances before the probe.
struct probed_service {
  double weight = 0;        ///< The weight of the instance whose load is raised.
  double other_weights = 0; ///< The sum of all others.
};

struct capacity_estimate {
  /// Whether the response time reached the threshold. If not, the capacity may be larger.
  bool reached = false;
  double instance_per_second = 0; ///< Calls per second of the probed instance.
  double per_second = 0;          ///< The capacity of all instances together.
  double low_per_second = 0; ///< With `high_per_second`, the error margin of the total.
  double high_per_second = 0;
  duration usual{}; ///< The baseline response time.
  duration threshold{};
};

class capacity_probe {
public:
  /// What happened since the measurement before.
  struct measurement {
    std::uint64_t calls = 0; ///< Calls that the instance has executed.
    duration length{};
    std::optional<duration> response_time; ///< As its callers see it. None: no calls.
  };

  /// The caller acts on the first member that is set.
  struct output {
    error failed{};                           ///< The probe has ended. The text says why.
    std::optional<capacity_estimate> found{}; ///< The probe has ended with this result.
    std::optional<double> weight{};           ///< Give the instance this weight; go on.
  };

  capacity_probe(const capacity_probe_config& config, const probed_service& service);

  /// Returns an error if no probe is possible, because fewer than two instances take calls.
  [[nodiscard]] error obstacle() const;

  /// Adds a measurement, and returns what to do next. If no field is set, keep measuring.
  [[nodiscard]] output measured(const measurement& x);

  /// The part of the service's calls that the instance should get now.
  [[nodiscard]] double share() const { return share_; }

private:
  struct sum {
    std::uint64_t calls = 0;
    duration length{};

    void add(const measurement& x) {
      calls += x.calls;
      length += x.length;
    }
    [[nodiscard]] double per_second() const;
  };

  [[nodiscard]] output usual_measured();
  [[nodiscard]] output next_step();
  [[nodiscard]] output end(bool reached, const sum& load) const;

  capacity_probe_config config_;
  probed_service service_;
  double share_;
  std::vector<duration> usual_times_;
  duration usual_{};
  duration threshold_{}; // 0: not known yet.
  duration settled_for_{};
  duration length_{};
  sum step_;
  sum best_; // The step with the highest load.
  sum slow_; // While the response time was too long.
  std::optional<measurement> last_slow_;
};

} // namespace troupe::monitor
