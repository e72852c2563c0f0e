/// Reads the requests of a node from the metrics that its ports and callers record anyway.
#pragma once

#include "actors/base/metrics.hpp"
#include "monitor/live/seconds.hpp"

#include <array>
#include <cstdint>

namespace troupe::monitor {

class request_meter {
public:
  /// Connects the metrics that it reads to the alarm of `metrics`, which must outlive it.
  explicit request_meter(metrics_registry& metrics);

  /// Returns what was counted since the previous call, or since the construction.
  [[nodiscard]] second_figures take();

private:
  struct totals {
    std::uint64_t requests = 0;
    std::uint64_t errors = 0;
    histogram_snapshot times;
    std::uint64_t intended = 0; // The part of `errors` that a sound system gives.
    std::uint64_t ahead = 0;    // The part of `intended` that `errors` lacked so far.
  };

  const metrics_registry* metrics_;
  std::array<totals, 4> before_;
};

} // namespace troupe::monitor
