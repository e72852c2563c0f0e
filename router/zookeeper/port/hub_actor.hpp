/// Drives the ZooKeeper leader, follower and server of a node: connects them to other nodes and to the
/// shard, and serves `tree_client`. It has no timer while nobody needs the tree.
#pragma once

#include "router/data/data_client_actor.hpp"
#include "router/zookeeper/port/client_actor.hpp"
#include "router/zookeeper/port/hub.hpp"
#include "router/zookeeper/port/reports_actor.hpp"

#include <functional>

#include <caf/actor_system.hpp>

namespace troupe::zookeeper {

/// Lets the actor call `look` with the tree, as `read_tree` finds it.
struct look_at_tree {
  std::function<found_znodes(const znode_tree&)> look;
  duration time_left{};
};

} // namespace troupe::zookeeper

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::zookeeper::packet)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::zookeeper::look_at_tree)

namespace troupe::zookeeper {

/// The name under which other nodes address the actor.
inline constexpr auto hub_name = "zookeeper";

using hub_actor = tree_client::extend<
  // For the shell.
  caf::replies_to<look_at_tree>::with<found_znodes>,
  // From the same actor on another node.
  caf::reacts_to<cluster::peer_identity, packet>,
  // From the data router.
  caf::reacts_to<router::data_changed>,
  // Private: `hub::wake`, and the actor's own timer.
  caf::reacts_to<caf::flush_atom>, caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// What the pointers refer to must outlive the actor.
struct hub_environment {
  const actors::actor_context* context = nullptr;
  hub* cores = nullptr;
  port_reports* reports = nullptr; ///< Null without the port.
  std::function<std::string()> new_password;
  std::string node_name;
  cluster::links_actor links;
  router::data_router_actor router;
  router::data_client_actor data;
};

[[nodiscard]] hub_actor spawn_hub(caf::actor_system& engine, hub_environment environment);

} // namespace troupe::zookeeper
