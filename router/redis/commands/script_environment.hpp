/// The log and the clock that a node provides to the Lua scripts of Redis clients.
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

  /// Logs a line of the script with the SHA-1 `digest`. `level`: 0 (LOG_DEBUG) to 3 (LOG_WARNING).
  virtual void write(int level, std::string_view digest, std::string_view text) = 0;

  /// Reports that the script was aborted because it exceeded a limit.
  virtual void stopped(std::string_view digest) = 0;
};

/// The time that scripts get from TIME. Rate limiters use it as a unique name for a request, so no
/// two scripts may see the same time. Thread-safe.
class script_clock {
public:
  /// `source` is the wall clock. If it is null, `next` uses `of_command`, the command's timestamp.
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
