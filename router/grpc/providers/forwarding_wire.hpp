/// Defines a service that forwards its calls to an external gRPC server. An ordinary *host* (the
/// actor of a service) runs it, so access rules, limits, idempotency keys and metrics all apply.
#pragma once

#include "router/grpc/client/call.hpp"
#include "router/grpc/entities/remote_entities.hpp"
#include "router/grpc/providers/wanted_servers.hpp"

#include <memory>
#include <string>

namespace troupe::router::grpc {

/// Returns the headers to forward: the call's metadata (or else attachments), trace and caller,
/// and the id of a message.
[[nodiscard]] std::string fields_of(const invocation& x);

/// Returns the way to a server for the turns of all its entities. It connects when it is used.
[[nodiscard]] std::shared_ptr<worker_client> worker_at(
  const server_spec& server, const std::weak_ptr<grpc::channel>& channel,
  const provider_config& config, const entity_node& node);

/// Defines the service `description` of the server `wanted`. The host must run on the channel's
/// thread. `worker` and `node` serve entities (persistent actors). Fails as `define_remote_entities`.
[[nodiscard]] expected<service_definition> define_forwarded(
  const std::shared_ptr<const service_description>& description,
  const wanted_server& wanted, const std::weak_ptr<grpc::channel>& channel,
  const std::shared_ptr<worker_client>& worker, const entity_node& node);

} // namespace troupe::router::grpc
