/// The time that scripts get from TIME.
///
/// Rate limiters use it as a unique name for a request, so no two scripts may see the same time.
/// Thread-safe.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>
#include <functional>
#include <mutex>
#include <utility>

namespace troupe::router::redis {

class script_clock {
public:
  /// Without `source`, it goes by the times of the commands.
  explicit script_clock(std::function<wall_point()> source)
      : source_{std::move(source)} {}

  /// Returns a later time than before, unless the clock was set back by more than `lead_max`.
  [[nodiscard]] std::chrono::microseconds next(std::chrono::milliseconds of_command) {
    using std::chrono::microseconds;
    const auto lock = std::lock_guard{mutex_};
    const auto now = source_
                       ? std::chrono::floor<microseconds>(source_().time_since_epoch())
                       : microseconds{of_command};
    last_ = now > last_ || last_ - now > lead_max ? now : last_ + microseconds{1};
    return last_;
  }

private:
  /// After a clock that was hours ahead, the time must not stand still for hours.
  static constexpr auto lead_max = std::chrono::seconds{5};

  std::function<wall_point()> source_;
  std::mutex mutex_;
  std::chrono::microseconds last_{};
};

} // namespace troupe::router::redis
