/// Redis' CLIENT UNBLOCK, which ends the blocking command (such as BLPOP) of a client of any node.
#pragma once

#include "router/redis/commands/port_feature.hpp"

namespace troupe::router::redis {

class pubsub_hub; ///< The node's shared state of Pub/Sub and blocked clients.

/// Executes the command in `task`, and passes the RESP reply to `done`. It answers only when the
/// blocked client's node has been told, so that a later push does not serve that client.
void unblock_client(pubsub_hub& hub, const port_task& task, task_done done);

} // namespace troupe::router::redis
