/// The actor behind `/health?caught_up`: have this node's replicas caught up since its start? It
/// polls the shards only on request, and never again once they have caught up. Requests need no
/// authentication, so concurrent ones share one poll.
#pragma once

#include "actors/parts/part.hpp"

#include <cstdint>
#include <functional>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::monitor {

/// The shards whose replicas on this node have not caught up yet. Empty: all have.
using shards_behind = expected<std::vector<std::uint32_t>>;

struct check_catch_up {
  std::function<void(const shards_behind&)> done; ///< Runs in the actor, within seconds.
};

using catch_up_actor = caf::typed_actor<
  caf::reacts_to<check_catch_up>,
  // Private: the timer for a second poll.
  caf::reacts_to<caf::tick_atom>>;

/// Returns the spec with which a supervisor starts the actor and publishes it in `in.locator`.
[[nodiscard]] actors::child_spec catch_up_child(parts::environment& in);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::check_catch_up)
