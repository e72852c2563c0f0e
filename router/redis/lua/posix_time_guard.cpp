#include "router/redis/lua/posix_time_guard.hpp"

#include <ctime>

// Under a sanitizer, a script would run out of time before it reaches its other limits.
#ifdef __clang__
#  if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#    define TROUPE_SLOW_SCRIPTS
#  endif
#endif

namespace troupe::router {

namespace {

constexpr auto guard_interval = std::chrono::milliseconds{20};
#ifdef TROUPE_SLOW_SCRIPTS
constexpr auto guarded_time_max = std::chrono::seconds{4};
#else
constexpr auto guarded_time_max = std::chrono::milliseconds{800};
#endif

std::chrono::nanoseconds time_on(clockid_t clock) {
  auto now = timespec{};
  clock_gettime(clock, &now);
  return std::chrono::seconds{now.tv_sec} + std::chrono::nanoseconds{now.tv_nsec};
}

} // namespace

bool time_guard::is_over() {
  const auto now = time_on(CLOCK_MONOTONIC_COARSE);
  if (!looked_at_)
    looked_at_ = now;
  if (now - *looked_at_ < guard_interval)
    return false;
  looked_at_ = now;
  const auto used = time_on(CLOCK_THREAD_CPUTIME_ID);
  if (!used_before_)
    used_before_ = used;
  return used - *used_before_ > guarded_time_max;
}

} // namespace troupe::router
