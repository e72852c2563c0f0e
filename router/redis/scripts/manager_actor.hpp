/// The actor around the node's `script_manager`.
#pragma once

#include "actors/engine/behavior.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/scripts/manager.hpp"

#include <optional>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::redis {

struct script_task {
  port_task task;
  task_done done;
};

using script_manager_actor = caf::typed_actor<
  // See `script_manager::run`.
  caf::reacts_to<script_task>>;

struct script_manager_state {
  static inline constexpr const char* name = "redis-scripts";
  std::optional<script_manager> core;
};

/// Spawn function.
/// @pre `context` and `book` outlive the actor.
script_manager_actor::behavior_type make_script_manager(
  script_manager_actor::stateful_pointer<script_manager_state> self,
  const actors::actor_context* context, const data_client_actor& client,
  script_cache* book);

} // namespace troupe::router::redis

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::redis::script_task)
