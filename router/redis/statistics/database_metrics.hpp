/// The metrics of each database, with the labels `set` and `database`. A database gets them when
/// it is first used. Thread-safe.
#pragma once

#include "actors/base/metrics.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/statistics/keyspace_totals.hpp"

#include <cstdint>
#include <mutex>
#include <set>
#include <string>

namespace troupe::router::redis {

class database_metrics {
public:
  explicit database_metrics(metrics_registry& registry) : registry_{registry} {}

  /// @param own all that this node has counted
  void show_counts(const database_list& list, const counts_by_database& own);

  /// @param sizes of the databases of `set` that live in one slot
  void show_sizes(
    const database_list& list, const std::string& set, const database_sizes& sizes);

private:
  metrics_registry& registry_;
  std::mutex mutex_;
  counts_by_database shown_;
  std::set<std::uint32_t> sized_;
};

} // namespace troupe::router::redis
