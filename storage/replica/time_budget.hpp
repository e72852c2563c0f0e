/// Limits how long one command may occupy a replica's event loop, which also sends heartbeats.
#pragma once

#include "actors/base/time.hpp"

#include <functional>

namespace troupe::storage {

/// Returns the time that has passed since the given one.
using stopwatch = std::function<duration(time_point)>;

/// Counts from the first call of `allows` on, so that a short evaluation reads no clock.
class time_budget {
public:
  /// `watch` must outlive the budget. If `watch` is null or empty, no time passes.
  explicit time_budget(const stopwatch* watch) : watch_{watch} {}

  /// Whether the time used so far plus `ahead` fits `limit`. Once false, the result stays false.
  [[nodiscard]] bool allows(duration ahead, duration limit) {
    const auto now = watch_ != nullptr && *watch_ ? (*watch_)(time_point{}) : duration{};
    if (began_ == duration::min())
      began_ = now;
    is_spent_ = is_spent_ || ahead > limit - (now - began_);
    return !is_spent_;
  }

  [[nodiscard]] bool is_spent() const { return is_spent_; }

private:
  const stopwatch* watch_;
  duration began_ = duration::min();
  bool is_spent_ = false;
};

} // namespace troupe::storage
