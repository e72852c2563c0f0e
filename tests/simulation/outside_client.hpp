/// A simulated process outside of the cluster that calls services through one node. It
/// consists of the same actors as the connection of a shell.
#pragma once

#include "apps/base/connection_actor.hpp"
#include "cluster/link/links_actor.hpp"
#include "tests/simulation/node_cluster.hpp"

#include <cstddef>
#include <functional>

#include <google/protobuf/message.h>

namespace troupe::test {

class outside_client {
public:
  using callback = std::function<void(const error&)>;

  /// Connects to the first node.
  /// @pre `nodes` outlives it, and is started.
  explicit outside_client(node_cluster& nodes);
  outside_client(const outside_client&) = delete;
  outside_client& operator=(const outside_client&) = delete;

  /// Ends the process.
  ~outside_client();

  /// Calls an admin rpc of the node. `done` receives no error when it was answered.
  void ask(const google::protobuf::Message& what, const callback& done);

  /// How often it has moved to another node.
  [[nodiscard]] std::size_t move_count() const { return place_count_ - 1; }

private:
  node_cluster& nodes_;
  sim::virtual_clock clock_;
  metrics_registry metrics_;
  actors::directory directory_;
  sim::transport transport_;
  actors::actor_context context_;
  cluster::link_environment environment_;
  cluster::links_actor links_;
  apps::connection_actor connection_;
  std::size_t place_count_ = 0;
};

} // namespace troupe::test
