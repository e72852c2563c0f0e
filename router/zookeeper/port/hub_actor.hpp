/// The actor that does the I/O of a node's built-in ZooKeeper (leader, follower and server): with
/// other nodes, and with the shard that stores the znodes. Has no timer while the tree is unused.
#pragma once

#include "router/data/data_client_actor.hpp"
#include "router/zookeeper/port/client_actor.hpp"
#include "router/zookeeper/port/hub.hpp"
#include "router/zookeeper/port/reports_actor.hpp"

#include <functional>

#include <caf/actor_system.hpp>

namespace troupe::zookeeper {

/// Asks the actor to call `look` with the znode tree, and to reply with the result.
struct look_at_tree {
  std::function<found_znodes(const znode_tree&)> look;
  duration time_left{}; ///< How long to wait for the tree.
};

} // namespace troupe::zookeeper

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::zookeeper::packet)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::zookeeper::look_at_tree)

namespace troupe::zookeeper {

/// The name under which other nodes address the actor.
inline constexpr auto hub_name = "zookeeper";

/// Also serves `tree_client`: reads, watches and ephemeral znodes for the node's own modules.
using hub_actor = tree_client::extend<
  // For the shell.
  caf::replies_to<look_at_tree>::with<found_znodes>,
  // From the same actor on another node.
  caf::reacts_to<cluster::peer_identity, packet>,
  // From the data router: the masters of the shards have changed.
  caf::reacts_to<router::data_changed>,
  // Private: `hub::wake`, and the actor's own timer.
  caf::reacts_to<caf::flush_atom>, caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// What the pointers refer to must outlive the actor.
struct hub_environment {
  const actors::actor_context* context = nullptr;
  hub* cores = nullptr;            ///< The state machines that the actor drives.
  port_reports* reports = nullptr; ///< Metrics and alerts. Null without a client port.
  std::function<std::string()> new_password; ///< For ZooKeeper sessions.
  std::string node_name;
  cluster::links_actor links; ///< Sends to other nodes.
  router::data_router_actor router;
  router::data_client_actor data; ///< Reads and writes the shard.
};

[[nodiscard]] hub_actor spawn_hub(caf::actor_system& engine, hub_environment environment);

} // namespace troupe::zookeeper
