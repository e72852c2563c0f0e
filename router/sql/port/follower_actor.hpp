/// Tells the SQL port what the supervisors of its groups decide, and how the map changes.
#pragma once

#include "actors/engine/behavior.hpp"
#include "registry/messages.hpp"
#include "registry/registry_actor.hpp"
#include "router/sql/map/map.hpp"
#include "router/sql/protocol/roles.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::sql {

using follower_actor = caf::typed_actor<
  // From the registry.
  caf::replies_to<registry::push>::with<std::uint64_t>>;

struct follower_state {
  static inline constexpr const char* name = "sql-follower";
};

struct follower_callbacks {
  std::function<void(std::string group, published_roles)> decided;
  std::function<void(std::shared_ptr<const sharding_map>)> mapped;
};

/// Spawn function. `group` is `sql.group`. The map is told before the first decision, so that no
/// client is served without it.
/// @pre `context` outlives the actor.
follower_actor::behavior_type make_sql_follower(
  follower_actor::stateful_pointer<follower_state> self,
  const actors::actor_context* context, const registry::registry_actor& registry,
  const std::string& group, follower_callbacks to);

} // namespace troupe::sql
