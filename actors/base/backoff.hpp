/// Exponential back-off: the pauses between attempts double, up to a limit.
#pragma once

#include "actors/base/time.hpp"

#include <algorithm>
#include <utility>

namespace troupe {

class backoff {
public:
  constexpr backoff(duration first, duration limit)
      : first_{first}, limit_{limit}, pause_{first} {}

  /// Returns the pause before the next attempt, and doubles the one after it.
  constexpr duration next() {
    return std::exchange(pause_, std::min(2 * pause_, limit_));
  }

  /// Returns what `next` would return.
  [[nodiscard]] constexpr duration peek() const { return pause_; }

  /// Starts again at the first pause, as after a success.
  constexpr void reset() { pause_ = first_; }

private:
  duration first_;
  duration limit_;
  duration pause_;
};

} // namespace troupe
