#include "storage/model/work_times.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

void work_times::began(disk_work kind, time_point since) {
  const auto guard = std::lock_guard{mutex_};
  tallies_.at(static_cast<std::size_t>(kind)).under_way.push_back(since);
}

void work_times::ended(disk_work kind, time_point since, time_point now) {
  const auto guard = std::lock_guard{mutex_};
  auto& x = tallies_.at(static_cast<std::size_t>(kind));
  if (const auto i = std::ranges::find(x.under_way, since); i != x.under_way.end())
    x.under_way.erase(i);
  x.total += now - since;
  ++x.count;
}

work_figures work_times::take(time_point now) {
  const auto guard = std::lock_guard{mutex_};
  auto result = work_figures{};
  for (auto i = std::size_t{0}; i < disk_work_count; ++i) {
    auto& x = tallies_.at(i);
    auto& figure = result.at(i);
    if (x.count > 0)
      figure = std::exchange(x.total, {}) / std::exchange(x.count, 0);
    for (const auto since : x.under_way)
      figure = std::max(figure.value_or(duration{}), now - since);
  }
  return result;
}

} // namespace troupe::storage
