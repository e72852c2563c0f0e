/// Redis commands that the port answers without a shard, such as PING, HELLO, SELECT and CLUSTER.
#pragma once

#include "router/redis/port/client_state.hpp"

#include <string>

namespace troupe::router::redis {

/// Returns the reply in the client's protocol.
/// @pre `spec` is the command of `request`, and no feature serves it.
[[nodiscard]] std::string answer_at_port(
  const command_spec& spec, request_arguments request, client_state& client,
  const client_activity& activity, const port_environment& in);

} // namespace troupe::router::redis
