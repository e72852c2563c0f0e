/// The actor behind `/health?data`: does this node reach the master of each shard? Requests need no
/// authentication, so concurrent ones share one RPC, whose result is cached for a moment.
#pragma once

#include "actors/engine/behavior.hpp"

#include <cstdint>
#include <functional>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::monitor {

/// The shards whose master this node does not reach.
using unreached_shards = expected<std::vector<std::uint32_t>>;

struct check_data {
  std::function<void(const unreached_shards&)> done; ///< Runs in the actor.
};

using data_check_actor = caf::typed_actor<caf::reacts_to<check_data>>;

/// Asks the masters, and answers within `deadline`. `x.done` runs in `self`.
using masters_query = std::function<void(
  data_check_actor::pointer self, duration deadline, const check_data& x)>;

/// Pass this to `spawn` to create the actor, which calls `ask` when it needs a fresh result.
/// @pre `context` outlives the actor.
data_check_actor::behavior_type make_data_check(
  data_check_actor::pointer self, const actors::actor_context* context,
  const masters_query& ask);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::check_data)
