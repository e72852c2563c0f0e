/// What Redis scripts use of their node: its log and its clock.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <functional>
#include <mutex>
#include <string_view>
#include <utility>

namespace troupe::router::redis {

/// Gets the lines of `redis.log`, and reports of stopped scripts. Thread-safe; nothing blocks.
class script_log : public noncopyable {
public:
  virtual ~script_log() = default;

  /// @param level from 0, `redis.LOG_DEBUG`, to 3, `redis.LOG_WARNING`
  virtual void write(int level, std::string_view digest, std::string_view text) = 0;

  /// The script has passed a limit.
  virtual void stopped(std::string_view digest) = 0;
};

/// The time that scripts get from TIME.
///
/// Rate limiters use it as a unique name for a request, so no two scripts may see the same time.
/// Thread-safe.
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
