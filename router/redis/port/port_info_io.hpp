/// The state that all event loops of the Redis port share, and each loop's view of the cluster.
#pragma once

#include "router/data/messages.hpp"
#include "router/redis/port/command_stats.hpp"
#include "router/redis/port/port_commands.hpp"
#include "router/redis/port/port_io.hpp"
#include "router/redis/port/sentinel.hpp"
#include "router/redis/pubsub/hub.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace troupe::router::redis {

/// The settings, dependencies and counters of one Redis port (the node's Redis server).
struct resp_shared {
  resp_shared(resp_port_settings given, resp_environment below)
      : settings{std::move(given)}, environment{std::move(below)},
        metrics{*environment.metrics}, started{environment.clock->now()} {}

  const resp_port_settings settings;
  const resp_environment environment;
  resp_metrics metrics;
  const time_point started;
  // Set before the port starts:
  std::uint16_t port = 0;                  ///< The TCP port.
  std::vector<connection_terms> listeners; ///< Initial connection state, by listener.
  feature_table features;                  ///< The plug-ins that serve further commands.

  std::atomic<std::size_t> client_count = 0;
  std::atomic<std::uint64_t> last_client_id = 0;
  const peer_ports no_peers{}; ///< Empty stand-in, if there is no Pub/Sub hub.
  const sentinel_info sentinel{
    environment.hub != nullptr ? environment.hub->ports() : no_peers,
    settings.port.sentinel_names};
};

/// Builds the `port_environment`, the node's state as commands see it. Each loop owns one.
class resp_info {
public:
  explicit resp_info(const resp_shared& shared);

  /// Reports a new snapshot of the shards and their placement.
  void snapshot_is(const data_snapshot_ptr& now);

  /// Returns the environment at `now`. It is valid until the next call.
  [[nodiscard]] port_environment at(time_point now);

private:
  const resp_shared& shared_;
  data_snapshot_ptr snapshot_;
  std::optional<cluster_view> view_; // Derived from the snapshot.
  port_info info_;
  std::function<wall_point()> wall_time_;
};

} // namespace troupe::router::redis
