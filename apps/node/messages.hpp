/// The phases of a node, and the interface of the actor that controls them.
#pragma once

#include "cluster/founding/founding.hpp"
#include "cluster/membership/messages.hpp"

#include <cstdint>
#include <string_view>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_actor.hpp>

CAF_ADD_ATOM(apps, troupe::apps::atom, leave, "leave")

namespace troupe::apps {

/// `founding`: waits until the cluster is created or found. `joining`: waits to meet its members.
enum class node_phase : std::uint8_t { founding, joining, ready, leaving };

[[nodiscard]] std::string_view to_string(node_phase x);

using lifecycle_actor = caf::typed_actor<
  // Makes the node leave the cluster and end. The reply is sent when the other nodes know
  // that this node has left. Repeated requests receive the same reply.
  caf::replies_to<atom::leave>::with<caf::ok_atom>,
  // Reports that the state of a cluster member has changed.
  caf::reacts_to<cluster::member_news>,
  // Reports a change of a link (a connection to another node or a client).
  caf::reacts_to<cluster::link_news>,
  // Private: check again which clients and nodes still use the leaving node.
  caf::reacts_to<caf::tick_atom>>;

} // namespace troupe::apps
