/// A cheap test of the kernel's coarse clock, so that a Redis Lua script checks its deadline only
/// every few milliseconds. Counting instructions is not enough: a single Lua instruction can take
/// long, such as the comparison of two large strings.
#pragma once

namespace troupe::router::redis {

class coarse_ticks {
public:
  /// Whether the kernel has ticked since the last call. Takes a few nanoseconds.
  [[nodiscard]] bool has_ticked();

private:
  long seen_ = -1;
};

} // namespace troupe::router::redis
