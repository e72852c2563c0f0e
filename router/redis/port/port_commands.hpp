/// Redis commands that the port answers without a shard, such as PING, HELLO, SELECT and CLUSTER.
#pragma once

#include "router/redis/port/client_state.hpp"
#include "router/redis/port/port_job.hpp"

#include <memory>
#include <string>

namespace troupe::router::redis {

/// Returns the reply in the client's protocol.
/// @pre `spec` is the command of `request`, and no `port_feature` (plug-in) serves it.
[[nodiscard]] std::string answer_at_port(
  const command_spec& spec, request_arguments request, client_state& client,
  const client_activity& activity, const port_environment& in);

// CONFIG GET and CONFIG SET. Only the settings of a `port_feature` can be set.

/// Returns the settings whose names match one of the patterns.
[[nodiscard]] std::string config_get_reply(
  request_arguments patterns, const client_state& client, const port_environment& in);

/// Returns a job that checks all names, and then applies the settings in order until one fails.
[[nodiscard]] std::unique_ptr<port_job> make_config_set_job(request_arguments pairs);

} // namespace troupe::router::redis
