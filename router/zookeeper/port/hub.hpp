/// The state machines of the ZooKeeper port, shared by its actor and sockets on the node's loop.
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

  void release() { wake = nullptr; }

  leader leading;
  follower following;
  std::optional<server> serving;  ///< If the node has the port.
  std::optional<own_session> own; ///< From the first `hold_znodes` on.
  std::function<void()> wake; ///< Lets the actor flush the cores. Null without an actor.
};

} // namespace troupe::zookeeper
