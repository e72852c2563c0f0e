/// Keeps the files of `seed_folder.hpp` up to date. Blocks on the disk.
///
/// Unlike the seed keeper of membership, it writes at once, because the first address decides
/// whether this node may create a cluster. A failure does not end the node.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/engine/behavior.hpp"
#include "cluster/membership/messages.hpp"

#include <memory>

#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

/// Spawn function.
/// @pre `context` outlives the actor.
cluster::member_listener::behavior_type make_seed_writer(
  cluster::member_listener::pointer self, const actors::actor_context* context,
  const std::shared_ptr<disk>& folder, const node_id& own, const cluster_id& of,
  const cluster::membership_actor& membership);

} // namespace troupe::router
