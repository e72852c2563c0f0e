/// CLIENT UNBLOCK, for a client of any node.
#pragma once

#include "router/redis/commands/port_feature.hpp"

namespace troupe::router::redis {

class pubsub_hub;

/// Answers when the client's node has been told, so that a later push does not serve the client.
void unblock_client(pubsub_hub& hub, const port_task& task, task_done done);

} // namespace troupe::router::redis
