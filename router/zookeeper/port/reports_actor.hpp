/// Emits the metrics, alerts and logs of the ZooKeeper server. No actor; use it on the node's loop.
#pragma once

#include "actors/base/line_limit.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/parts/alerts.hpp"
#include "router/zookeeper/port/server.hpp"

#include <map>
#include <memory>
#include <string>

namespace troupe::zookeeper {

class port_reports {
public:
  /// `node` is this node's name, for alerts. @pre `context` outlives this object.
  port_reports(
    const actors::actor_context& context, std::shared_ptr<parts::alerts> alerts,
    std::string node);

  /// Counts and logs a refused request, and alerts for some kinds. `what` is the detail.
  void complain(complaint kind, std::string_view what, const std::string& client);

  /// Updates the metrics and the outage alert, and ends old alerts. Call it periodically.
  void show(const server_figures& x);

private:
  void raise(parts::alert x);

  const actors::actor_context& context_;
  std::shared_ptr<parts::alerts> alerts_;
  std::string node_;
  std::map<std::pair<std::string, std::string>, time_point> raised_at_;
  time_point served_at_;
  line_limit lines_{10, std::chrono::minutes{1}};
};

} // namespace troupe::zookeeper
