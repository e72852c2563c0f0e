/// Exports the state of cluster members, shards and TLS certificates as Prometheus gauges.
#pragma once

#include "actors/base/metrics.hpp"
#include "cluster/membership/member_table.hpp"
#include "router/data/map.hpp"
#include "storage/replica/status.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace troupe::monitor {

/// Each function updates its gauges, and drops obsolete series (a moved replica). Not thread-safe.
class cluster_gauges {
public:
  /// @pre `registry` outlives this object.
  explicit cluster_gauges(metrics_registry& registry) : registry_{&registry} {}

  /// Updates the member counts by state. Skips a dead or departed node whose name is in use again.
  void member(const cluster::member_news& x);
  void shards(const router::data_map& x); ///< Replica counts, and masterless shards.
  void replicas(const std::vector<storage::replica_status>& all); ///< Replication lag.
  void shard_bytes(const std::map<shard_id, std::uint64_t>& all); ///< Sizes on disk.

  /// Sets the expiry time of each certificate file, in seconds since 1970.
  void certificates(const std::map<std::string, std::int64_t>& ends);

private:
  using values = std::map<std::string, double>; // By the value of the label.

  void show(const char* name, const char* help, const char* label, const values& all);

  metrics_registry* registry_;
  std::map<node_id, std::pair<node_name, cluster::member_state>> members_;
  std::map<std::string, std::vector<std::shared_ptr<gauge>>> shown_; // By name.
};

} // namespace troupe::monitor
