/// The messages of the actor that tracks, by gossip, which nodes are in the cluster and alive.
#pragma once

#include "cluster/link/messages.hpp"
#include "cluster/membership/member_table.hpp"
#include "cluster/membership/protocol.hpp"

#include <cstdint>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_actor.hpp>

CAF_ADD_ATOM(cluster, troupe::cluster::atom, members, "members")
CAF_ADD_ATOM(cluster, troupe::cluster::atom, depart, "depart")

namespace troupe::cluster {

/// A subscriber. It first gets `joined` for each known member, even a dead one, then every change.
using member_listener = caf::typed_actor<caf::reacts_to<member_news>>;

struct subscribe_members {
  member_listener listener;
};

/// The name under which other nodes address this actor.
inline constexpr auto membership_name = "membership";

using membership_actor = caf::typed_actor<
  // From the same actor on another node.
  caf::reacts_to<peer_identity, membership_message>,
  // A connection (link) to a peer came up or broke.
  caf::reacts_to<link_news>,
  // Subscribes to changes of members.
  caf::reacts_to<subscribe_members>,
  // Returns all members in this node's view.
  caf::replies_to<atom::members>::with<std::vector<member>>,
  // Leaves the cluster. Answers when enough members know, or after `leave_timeout`.
  caf::replies_to<atom::depart>::with<caf::ok_atom>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

} // namespace troupe::cluster

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::subscribe_members)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::membership_message)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::member_news)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(std::vector<troupe::cluster::member>)
