/// Runs `inject` and `heal` on a node, for HTTP clients. Shells run them themselves.
///
/// The actor connects to the nodes as a shell does, and blocks meanwhile.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/command.hpp"
#include "cluster/keys/tls_channel.hpp"

#include <memory>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::apps {

struct fault_request {
  std::string name; ///< inject or heal
  parts::invocation given;
};

using fault_client_actor = caf::typed_actor<
  // Returns JSON. Fails as the command does.
  caf::replies_to<fault_request>::with<std::string>>;

/// Spawn function.
/// @param node The link address of this node.
/// @param keys Of this node; null if it uses none.
fault_client_actor::behavior_type make_fault_client(
  fault_client_actor::pointer self, const actors::actor_context* context,
  const std::string& node, const std::shared_ptr<const cluster::tls_keys>& keys);

} // namespace troupe::apps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::fault_request)
