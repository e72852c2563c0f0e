/// How the turns of entities reach their server.
#pragma once

#include "router/calls/call.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace troupe::router::grpc {

/// It is no service of the cluster: a caller could pass any state to it.
inline constexpr auto entity_code_service
  = std::string_view{"troupe.entities.v1.EntityCode"};
inline constexpr auto entity_code_path
  = std::string_view{"/troupe.entities.v1.EntityCode/Run"};

struct turn_call {
  std::string turn; ///< The request.
  duration time_left{};
  trace_id trace{};
};

/// Makes one unary call of `entity_code_path`. Calls `done` once, within the time, in the actor of
/// the service, and not after that has ended. A status comes as `error_of` makes it, and a server
/// that is gone as ec::unreachable or ec::link_lost.
using turn_sender
  = std::function<void(turn_call, std::function<void(expected<std::string>)> done)>;

} // namespace troupe::router::grpc
