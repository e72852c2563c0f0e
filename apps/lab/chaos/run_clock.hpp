/// A stopwatch for the fault test `troupe chaos`. Times count from its creation, the run's start.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>

namespace troupe::lab {

class run_clock {
public:
  [[nodiscard]] duration now() const { return std::chrono::steady_clock::now() - start_; }

  /// Converts a time since 1970, as nodes record it, to a time since the run's start.
  [[nodiscard]] duration from_wall(duration x) const { return x - wall_start_; }

private:
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  duration wall_start_ = std::chrono::system_clock::now().time_since_epoch();
};

} // namespace troupe::lab
