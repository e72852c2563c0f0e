/// The actor around the node's `script_keeper`.
#pragma once

#include "actors/engine/behavior.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/scripts/keeper.hpp"

#include <optional>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

struct script_task {
  port_task task;
  task_done done;
};

using script_keeper_actor = caf::typed_actor<
  // See `script_keeper::run`.
  caf::reacts_to<script_task>>;

struct script_keeper_state {
  static inline constexpr const char* name = "redis-scripts";
  std::optional<script_keeper> core;
};

/// Spawn function.
/// @pre `context` and `book` outlive the actor.
script_keeper_actor::behavior_type make_script_keeper(
  script_keeper_actor::stateful_pointer<script_keeper_state> self,
  const actors::actor_context* context, const data_client_actor& client,
  script_book* book);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::script_task)
