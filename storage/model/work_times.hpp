/// Collects how long a node's threads take for their work with the disk, so that the node can
/// compare itself with its peers (`storage/sickness`). Thread-safe.
#pragma once

#include "actors/base/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <vector>

namespace troupe::storage {

enum class disk_work : std::uint8_t {
  sync,  ///< Of the log.
  load,  ///< Of rows that are not cached.
  flush, ///< Of a store. It waits while the store's merges are behind.
  apply, ///< Of records to a store. It waits while flushes are behind.
};

inline constexpr auto disk_work_count = std::size_t{4};

/// One time for each `disk_work`; none if there was no such work.
using work_figures = std::array<std::optional<duration>, disk_work_count>;

class work_times {
public:
  /// Reports work that is under way. `ended` must follow, with the same `kind` and `since`.
  void began(disk_work kind, time_point since);

  /// Reports finished work, whether or not `began` was called for it.
  void ended(disk_work kind, time_point since, time_point now);

  /// Returns the mean time of the work that has ended since the last call, or the age of the
  /// oldest unfinished work if that is more.
  [[nodiscard]] work_figures take(time_point now);

private:
  struct tally {
    std::vector<time_point> under_way;
    duration total{};
    std::int64_t count = 0;
  };

  std::mutex mutex_;
  std::array<tally, disk_work_count> tallies_;
};

} // namespace troupe::storage
