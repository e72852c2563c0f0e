/// Tells when a script has used too much time of its thread.
///
/// Scripts are limited by counted work, so that simulations repeat. But single instructions of
/// Lua can take long, such as the comparison of two large strings. This is the limit for these.
/// Time in which the thread does not run is not counted.
#pragma once

#include <chrono>
#include <optional>

namespace troupe::router {

class time_guard {
public:
  /// Counts from the first call on. Makes a system call every 20 ms.
  [[nodiscard]] bool is_over();

private:
  std::optional<std::chrono::nanoseconds> looked_at_;   // On the monotonic clock.
  std::optional<std::chrono::nanoseconds> used_before_; // Time of the thread.
};

} // namespace troupe::router
