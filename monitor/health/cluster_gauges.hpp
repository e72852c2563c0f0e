/// Shows members, shards and certificates as metrics.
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

/// A series ends with what it is about, such as a replica that has moved. Not thread-safe.
class cluster_gauges {
public:
  /// @pre `registry` outlives this object.
  explicit cluster_gauges(metrics_registry& registry) : registry_{&registry} {}

  /// A node that is gone does not count when another one has its name.
  void member(const cluster::member_news& x);
  void shards(const router::data_map& x);
  void replicas(const std::vector<storage::replica_status>& all);
  void shard_bytes(const std::map<shard_id, std::uint64_t>& all);

  /// When each file expires, in seconds since 1970.
  void certificates(const std::map<std::string, std::int64_t>& ends);

private:
  using values = std::map<std::string, double>; // By the value of the label.

  void show(const char* name, const char* help, const char* label, const values& all);

  metrics_registry* registry_;
  std::map<node_id, std::pair<node_name, cluster::member_state>> members_;
  std::map<std::string, std::vector<std::shared_ptr<gauge>>> shown_; // By name.
};

} // namespace troupe::monitor
