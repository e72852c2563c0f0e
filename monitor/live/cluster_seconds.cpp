#include "monitor/live/cluster_seconds.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <cstddef>

namespace troupe::monitor {

cluster_seconds::cluster_seconds(unix_second last, std::uint32_t count)
    : first_{last - count + 1}, last_{last} {
  TROUPE_ASSERT(count >= 1 && count <= live_seconds_max);
}

void cluster_seconds::add(const node_seconds& x) {
  const auto begin = std::max(first_, x.since);
  for (auto time = begin; time <= last_ && !sums_.contains(time); ++time)
    sums_.try_emplace(time);
  auto& seen = seen_[x.source];
  for (const auto& [time, figures] : x.seconds) {
    if (time < begin || time > last_)
      continue;
    const auto index = static_cast<std::size_t>(time - first_);
    if (!seen[index])
      sums_[time].add(figures);
    seen.set(index);
  }
}

} // namespace troupe::monitor
