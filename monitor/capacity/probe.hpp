/// Finds out how many calls per second a service can execute.
///
/// Gives one instance an ever larger share of the service's calls, until its response
/// time reaches a threshold. What it executes while its callers have to wait that long,
/// times the number of instances, is the capacity. Nobody has to generate calls.
///
/// Pure: the caller changes the weight, and measures in short intervals. Not thread-safe.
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

  duration usual_for
    = std::chrono::seconds{5}; ///< For measuring the usual response time.
  duration step = std::chrono::milliseconds{1'500};
  /// For so long, callers may still use the former weight.
  duration settling = std::chrono::milliseconds{500};

  /// Ends when it has seen so many calls that took too long, or for so long. If the
  /// callers stop using the instance, the smaller number is enough.
  std::uint64_t slow_calls_wanted = 1'000;
  std::uint64_t slow_calls_min = 100;
  duration slow_max = std::chrono::seconds{5};

  /// Then it ends with what it has found.
  duration length_max = std::chrono::minutes{2};
};

/// The weights of the service's instances.
struct probed_service {
  double weight = 0;        ///< The weight of the instance whose load is raised.
  double other_weights = 0; ///< The sum of all others.
};

struct capacity_estimate {
  bool reached
    = false; ///< Whether the threshold was. Otherwise the capacity may be larger.
  double instance_per_second = 0;
  double per_second = 0; ///< The capacity of all instances together.
  double low_per_second = 0;
  double high_per_second = 0;
  duration usual{}; ///< Response time.
  duration threshold{};
};

class capacity_probe {
public:
  /// What happened since the measurement before.
  struct measurement {
    std::uint64_t calls = 0; ///< That the instance has executed.
    duration length{};
    std::optional<duration> response_time; ///< As its callers see it. None: no calls.
  };

  /// The first of these that is set.
  struct output {
    error failed{};                           ///< The probe has ended. The text says why.
    std::optional<capacity_estimate> found{}; ///< The same.
    std::optional<double> weight{};           ///< Use it, and go on measuring.
  };

  capacity_probe(const capacity_probe_config& config, const probed_service& service);

  /// Returns what makes a probe impossible.
  [[nodiscard]] error obstacle() const;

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
