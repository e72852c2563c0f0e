/// Bundles a node's state machines for the built-in ZooKeeper server. The hub actor, which does
/// their I/O, and the client sockets share them on the node's event loop.
#pragma once

#include "router/zookeeper/port/server.hpp"
#include "router/zookeeper/tree/leader.hpp"
#include "router/zookeeper/tree/own_session.hpp"

#include <functional>
#include <optional>

namespace troupe::zookeeper {

struct hub {
  hub(const zookeeper_config& config, random_source random)
      : leading{config, random.fork()}, following{random.fork()} {}

  void release() { wake = nullptr; } ///< Drops the actor's handle.

  leader leading;                 ///< Orders and stores writes, if this node leads.
  follower following;             ///< This node's copy of the znode tree.
  std::optional<server> serving;  ///< Serves clients, if the node listens for them.
  std::optional<own_session> own; ///< The node's own ephemeral znodes, once used.
  std::function<void()> wake;     ///< Makes the actor send pending output. May be null.
};

} // namespace troupe::zookeeper
