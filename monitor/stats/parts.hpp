/// Creates the monitoring *parts* of a node: modules that bundle settings, actors, rpcs and shell
/// commands. A part *publishes* an actor in the node's service locator, for other parts to find.
#pragma once

#include "actors/parts/part.hpp"

#include <string>
#include <vector>

namespace troupe::monitor {

/// Shows the calls of services on a node.
[[nodiscard]] parts::part traffic_part();

/// Writes the metrics of the node to the shards, and shows those of all nodes over time.
/// Publishes `series_actor` and `series_reader_actor`.
[[nodiscard]] parts::part series_part();

/// Shows the calls of all services in the cluster, from the same metrics.
[[nodiscard]] parts::part usage_part();

/// Records the requests of each second, and shows those of the whole cluster.
[[nodiscard]] parts::part live_part();

/// Records the events of the cluster. Publishes `journal_actor`.
[[nodiscard]] parts::part journal_part();

/// Raises alerts and posts them. Publishes `alerts_actor`.
[[nodiscard]] parts::part alerts_part();

/// Adds the shell command `alerts` and its rpcs to `to`, the part that `alerts_part` builds.
void add_alerts_command(parts::part& to);

/// Checks that each shard's master is reachable. Publishes `data_check_actor`, except on simulated
/// nodes, which have no HTTP port.
[[nodiscard]] parts::part health_part();

/// Probes the capacity of services. Publishes `capacity_actor`.
[[nodiscard]] parts::part capacity_part();

/// Reports facts about nodes, such as the Git `commit` of the build (`cluster::v1::MemberFacts`).
[[nodiscard]] parts::part inventory_part(const std::string& commit);

struct node_setting;

/// Returns all settings with their plain values. Only the program knows all of its parts.
using settings_lister = std::vector<node_setting> (*)(const config_set&);

/// Reports this node's settings, and compares them with those of the other nodes.
[[nodiscard]] parts::part settings_part(settings_lister list);

/// Serves the node's metrics: as recent history, for people, and over HTTP with `parts::health`.
[[nodiscard]] parts::part monitor_part();

} // namespace troupe::monitor
