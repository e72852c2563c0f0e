/// The context with which an app (a program that links troupe) creates its RPC services on a node.
#pragma once

#include "actors/base/config_set.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/parts/part.hpp"
#include "cluster/model/member.hpp"
#include "router/calls/service.hpp"

#include <functional>
#include <vector>

namespace troupe::router {
struct service_host_environment;
} // namespace troupe::router

namespace troupe::apps {

/// What the pointers refer to outlives the services.
struct service_environment {
  const actors::actor_context* context = nullptr; ///< Clock, metrics and logger.
  const config_set* config = nullptr;
  cluster::node_identity self; ///< This node.

  // The remaining fields are for apps that start actors of their own.
  parts::environment* part = nullptr; ///< The actor system and the node's other actors.
  /// Add actors here to start them before the services. Valid only while the `service_maker` runs.
  std::vector<actors::child_spec>* children = nullptr;
  /// The handles and settings shared by the actors that execute service calls.
  const router::service_host_environment* hosts = nullptr;
};

/// Creates the services of a node. Called once, after the node has joined its cluster, in
/// one of the node's actors. Must not block.
using service_maker
  = std::function<std::vector<router::service_definition>(const service_environment&)>;

} // namespace troupe::apps
