/// The metrics, alerts and log lines of the ZooKeeper port. Use it on the node's loop only.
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
  /// @pre `context` outlives it.
  port_reports(
    const actors::actor_context& context, std::shared_ptr<parts::alerts> alerts,
    std::string node);

  void complain(complaint kind, std::string_view what, const std::string& client);

  /// Call it periodically.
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
