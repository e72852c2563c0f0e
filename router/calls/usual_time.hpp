/// How long something usually takes: the median of the last three times. So a single slow run,
/// such as one whose thread was preempted, changes nothing. 0 until two times are known.
#pragma once

#include "actors/base/time.hpp"

#include <algorithm>
#include <array>

namespace troupe::router {

class usual_time {
public:
  void add(duration x) {
    latest_ = {latest_[1], latest_[2], x};
    count_ = std::min(count_ + 1, 2);
  }

  [[nodiscard]] bool is_known() const { return count_ == 2; }

  [[nodiscard]] duration value() const {
    const auto [low, high] = std::minmax(latest_[0], latest_[1]);
    return std::clamp(latest_[2], low, high);
  }

private:
  std::array<duration, 3> latest_{};
  int count_ = 0;
};

} // namespace troupe::router
