/// The interface of the actor that carries Redis Pub/Sub between nodes.
#pragma once

#include "actors/remote/codec.hpp"
#include "registry/registry_actor.hpp"
#include "router/redis/pubsub/protocol.hpp"

#include <cstdint>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::router::redis {

/// The name under which other nodes address the actor.
inline constexpr auto pubsub_name = "pubsub";

using pubsub_actor = caf::typed_actor<
  // From the same actor on another node.
  caf::reacts_to<cluster::peer_identity, pubsub_packet>,
  // A node has joined or gone, or a link (connection to a node) has changed.
  caf::reacts_to<cluster::member_news>, caf::reacts_to<cluster::link_news>,
  // Changed cluster-wide settings. The reply acknowledges the push by its number.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // From `pubsub_hub`, the node's shared Pub/Sub state, which has work for the actor.
  caf::reacts_to<caf::flush_atom>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

void register_pubsub_codecs(actors::message_codecs& codecs);

} // namespace troupe::router::redis

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::redis::pubsub_packet)
