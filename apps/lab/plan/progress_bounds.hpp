/// What a cluster must achieve while one of its nodes has a lasting fault.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>
#include <cstdint>

namespace troupe::lab {

/// Times count from the start of the fault.
struct progress_bounds {
  /// From then on, no request at a healthy node may fail.
  duration after = std::chrono::seconds{15};
  /// The p99 of those requests may be this many times that before the fault.
  std::uint32_t slowdown_max = 3;
  /// By then, an alert must name the node. Zero: no alert is needed.
  duration alert_within = std::chrono::seconds{60};
};

} // namespace troupe::lab
