/// Tells the SQL port what the supervisor of its group decides.
#pragma once

#include "actors/engine/behavior.hpp"
#include "registry/messages.hpp"
#include "registry/registry_actor.hpp"
#include "router/sql/protocol/roles.hpp"

#include <cstdint>
#include <functional>
#include <string>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

using sql_follower_actor = caf::typed_actor<
  // From the registry.
  caf::replies_to<registry::push>::with<std::uint64_t>>;

struct sql_follower_state {
  static inline constexpr const char* name = "sql-follower";
};

/// Spawn function. Calls `decided` with each decision about `group`.
/// @pre `context` outlives the actor.
sql_follower_actor::behavior_type make_sql_follower(
  sql_follower_actor::stateful_pointer<sql_follower_state> self,
  const actors::actor_context* context, const registry::registry_actor& registry,
  const std::string& group, std::function<void(sql_published_roles)> decided);

} // namespace troupe::router
