/// Makes a service whose methods pass their calls on to a gRPC server. Its host is an ordinary
/// one, so rules, limits, keys and metrics need no second implementation.
#pragma once

#include "router/grpc/client/call.hpp"
#include "router/grpc/entities/remote_entities.hpp"
#include "router/grpc/providers/wanted_servers.hpp"

#include <memory>
#include <string>

namespace troupe::router::grpc {

/// The lines with the metadata of a call, or else its attachments, and with its trace and caller.
[[nodiscard]] std::string fields_of(const invocation& x);

/// Its host must run on the thread of the channel.
/// Fails as `define_remote_entities` does.
[[nodiscard]] expected<service_definition> define_forwarded(
  const std::shared_ptr<const service_description>& description,
  const wanted_server& wanted, const std::weak_ptr<grpc::channel>& channel,
  const entity_node& node);

} // namespace troupe::router::grpc
