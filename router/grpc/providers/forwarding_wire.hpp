/// Defines a service that forwards its calls to a gRPC server. An ordinary service host (actor)
/// runs it, so rules, limits, idempotency keys and metrics need no second implementation.
#pragma once

#include "router/grpc/client/call.hpp"
#include "router/grpc/entities/remote_entities.hpp"
#include "router/grpc/providers/wanted_servers.hpp"

#include <memory>
#include <string>

namespace troupe::router::grpc {

/// Returns the headers to forward: the call's metadata (or else attachments), trace and caller.
[[nodiscard]] std::string fields_of(const invocation& x);

/// The service's host must run on the channel's thread. Fails as `define_remote_entities` does.
[[nodiscard]] expected<service_definition> define_forwarded(
  const std::shared_ptr<const service_description>& description,
  const wanted_server& wanted, const std::weak_ptr<grpc::channel>& channel,
  const entity_node& node);

} // namespace troupe::router::grpc
