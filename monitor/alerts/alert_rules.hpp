/// The alerting rules: finds the problems in a snapshot of the cluster's health (`cluster_info`).
#pragma once

#include "monitor/alerts/alert.hpp"
#include "monitor/alerts/alerts_config.hpp"
#include "monitor/alerts/shard_info.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::monitor {

/// The calls that a node has made to one service within a minute.
struct traffic_info {
  std::string service;
  std::uint64_t calls = 0;
  std::uint64_t failures = 0; ///< How many of the calls have failed.
};

struct disk_info {
  std::uint64_t bytes = 0;
  std::uint64_t free_bytes = 0;
};

/// The gauge with the expiry time of each certificate. Its label is `file`.
inline constexpr auto certificate_end_metric
  = "troupe_tls_certificate_end_timestamp_seconds";

struct certificate_info {
  std::string file;
  std::chrono::seconds left{}; ///< Negative: it has expired.
};

/// Scheduled jobs whose last run has failed.
struct job_info {
  std::uint64_t count = 0;                    ///< Some may be missing in `reasons`.
  std::map<std::string, std::string> reasons; ///< By job.
};

/// A database server behind a node's SQL proxy.
struct database_info {
  std::string server;
  std::string state;   ///< "master", "slave", or why it is not used.
  std::string group{}; ///< Names the set of a master and its slaves.
};

struct node_info {
  std::string node;
  std::vector<traffic_info> traffic;
  std::optional<disk_info> disk;
  std::vector<certificate_info> certificates;
  job_info failing_jobs{};
  std::vector<database_info> databases{};
  std::vector<finding> troubles{}; ///< Problems that the node's own modules report.
  /// Live nodes that share a shard with this node, but to which it has no link.
  std::vector<std::string> unreachable_peers{};
};

struct cluster_info {
  std::vector<shard_info> shards;
  std::vector<std::string> dead_nodes; ///< Excludes nodes that left on purpose.
  std::vector<node_info> nodes;
  /// Slaves with older data do not answer reads. 0: slaves never do.
  std::chrono::milliseconds read_lag_max{};
};

/// Returns the alert conditions that `x` meets now. The caller tracks how long they last.
[[nodiscard]] std::vector<finding>
find_conditions(const cluster_info& x, const alerts_config& config);

} // namespace troupe::monitor
