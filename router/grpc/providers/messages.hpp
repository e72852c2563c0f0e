/// The messages of the *adopter*, the actor that offers (adopts) the services of external gRPC
/// servers in the cluster. Real nodes publish it in their service locator once they have joined.
#pragma once

#include "actors/parts/document.hpp"
#include "router/grpc/providers/wanted_servers.hpp"

#include <functional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::router::grpc {

/// The name of the cluster-wide stored text that lists the servers of the command `provider add`.
inline constexpr auto servers_document = std::string_view{"provider-servers"};

/// Replaces the servers of one source. All nodes must get the same, and two adopt each server.
struct shared_servers {
  std::string source; ///< Where the list comes from, such as "catalog".
  std::vector<server_spec> servers;
  trusted_names trusted{}; ///< The service names that an operator has approved.
};

/// A server's request to register itself for a time (a lease), from a sender that is no actor.
struct lease_with_callback {
  lease_request what;
  std::function<void(const expected<lease_state>&)> done; ///< Must not block.
};

using adopter_actor = caf::typed_actor<
  // Fails as `wanted_servers::lease`.
  caf::replies_to<lease_request>::with<lease_state>, caf::reacts_to<lease_with_callback>,
  caf::reacts_to<shared_servers>, caf::reacts_to<parts::document_text>,
  // Private: a server has changed; the actor's own timer.
  caf::reacts_to<caf::update_atom>, caf::reacts_to<caf::tick_atom>>;

} // namespace troupe::router::grpc

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::grpc::lease_with_callback)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::grpc::lease_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::grpc::lease_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::grpc::shared_servers)
