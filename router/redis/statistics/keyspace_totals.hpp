/// Sums the Redis hits, misses, expired and evicted keys of all nodes, for INFO and monitoring.
/// Each node counts what its replicas evaluate. This class adds up how these counts grow. So a sum
/// never falls when a node restarts or leaves, which monitoring would take for a reset.
/// Thread-safe.
#pragma once

#include "actors/base/metrics.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/values/database_statistics.hpp"

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>

namespace troupe::router::redis {

/// The key is a database's cluster-wide id (`database_terms::id`).
using counts_by_database = std::map<std::uint32_t, key_counts>;

/// Returns the counts that are not all 0.
[[nodiscard]] counts_by_database counts_in(const database_statistics& x);

/// Returns by how much each count has grown; 0 if it has fallen.
[[nodiscard]] key_counts growth_of(const key_counts& before, const key_counts& now);

class keyspace_totals {
public:
  /// Merges a node's cumulative counts. Reports of one run may arrive in any order.
  /// @param run changes when the node begins at 0 again
  void take(const std::string& node, std::uint64_t run, const counts_by_database& counts);

  [[nodiscard]] key_counts total_of(std::uint32_t database) const;

  // For CONFIG RESETSTAT, which concerns only INFO on this node.
  void reset(std::uint32_t database);
  [[nodiscard]] key_counts since_reset(std::uint32_t database) const;

private:
  struct node_counts {
    std::uint64_t run = 0;
    counts_by_database counts;
  };

  mutable std::mutex mutex_;
  std::map<std::string, node_counts> nodes_;
  counts_by_database totals_;
  counts_by_database at_reset_;
};

/// Exports metrics for each database from its first use on. The labels are `set` (a namespace of 16
/// databases) and `database`. Thread-safe.
class database_metrics {
public:
  explicit database_metrics(metrics_registry& registry) : registry_{registry} {}

  /// Updates the counters from `own`, this node's cumulative counts.
  void show_counts(const database_list& list, const counts_by_database& own);

  /// Updates the size gauges for those databases of `set` that live in one hash slot.
  void show_sizes(
    const database_list& list, const std::string& set, const database_sizes& sizes);

private:
  metrics_registry& registry_;
  std::mutex mutex_;
  counts_by_database shown_;
  std::set<std::uint32_t> sized_;
};

} // namespace troupe::router::redis
