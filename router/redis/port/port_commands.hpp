/// Redis commands that need no stored data, such as PING, HELLO, SELECT, CLUSTER and CONFIG. The
/// Redis port (the node's Redis server) answers them itself, without asking a shard.
#pragma once

#include "router/redis/port/client_state.hpp"
#include "router/redis/port/port_job.hpp"

#include <memory>
#include <string>

namespace troupe::router::redis {

/// Executes `request`, which may change `client`, and returns the RESP reply. `in` is node state.
/// @pre `spec` is the command of `request`, and no `port_feature` (plug-in) serves it.
[[nodiscard]] std::string answer_at_port(
  const command_spec& spec, request_arguments request, client_state& client,
  const client_activity& activity, const port_environment& in);

/// Returns the reply to CONFIG GET: the settings whose names match one of the patterns.
[[nodiscard]] std::string config_get_reply(
  request_arguments patterns, const client_state& client, const port_environment& in);

/// Returns CONFIG SET as a multi-step job: it checks all names in `pairs` (names and values), then
/// applies the settings in order until one fails. Only settings of a `port_feature` can be set.
[[nodiscard]] std::unique_ptr<port_job> make_config_set_job(request_arguments pairs);

} // namespace troupe::router::redis
