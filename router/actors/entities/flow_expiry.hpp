/// Keeps the expiry of an entity from erasing a flow that is running or paused. An expiry runs no
/// code of the app, so the node itself looks at the flows (docs/internals/formats/flows.md).
#pragma once

#include "router/actors/entities/entity_host.hpp"

#include <functional>

namespace troupe::router {

/// Call it in the turn `id` of the timer for the expiry. `done` gets the changes that erase the
/// entity or postpone its expiry, now or later. @pre `of` and `with` live until then.
void decide_expiry(
  const active_entity& of, const call_id& id, const entity_host::tools& with,
  std::function<void(expected<entity_changes>)> done);

} // namespace troupe::router
