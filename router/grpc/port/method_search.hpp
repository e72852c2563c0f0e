/// What the routes of a service say about it, for a client that only knows names.
#pragma once

#include "router/grpc/port/standard_wire.hpp"
#include "router/grpc/protocol/status.hpp"
#include "router/rules/choice_table.hpp"

#include <string>

namespace troupe::router::grpc {

/// A service is `unknown` until this node has seen a provider of it.
/// @param routes Null if they have not arrived.
[[nodiscard]] serving_state serving_state_of(const choice_table* routes);

/// Why a call has found no provider with its method. It is `unavailable` if the method has had
/// one, or if the node cannot know.
[[nodiscard]] status missing_method(
  const choice_table* routes, const std::string& service, const std::string& method);

} // namespace troupe::router::grpc
