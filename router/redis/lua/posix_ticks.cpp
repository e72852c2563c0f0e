#include "router/redis/lua/posix_ticks.hpp"

#include <ctime>
#include <utility>

namespace troupe::router::redis {

bool coarse_ticks::has_ticked() {
  auto now = timespec{};
  clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  const auto before = std::exchange(seen_, now.tv_nsec);
  return before >= 0 && before != seen_;
}

} // namespace troupe::router::redis
