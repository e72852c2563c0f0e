/// The part of a node that delivers the messages of entities, and lists entities in the shell.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Delivers the messages that entities have stored. Publishes `dispatcher_actor`.
[[nodiscard]] parts::part entities_part();

/// Adds the command `outbox` and its rpcs.
void add_outbox_command(parts::part& to);

} // namespace troupe::router
