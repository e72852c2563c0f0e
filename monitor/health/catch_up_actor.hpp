/// Says whether the replicas of this node have caught up since its start.
///
/// It looks at the shards only when it is asked, and never again once they have caught up.
/// Everybody may ask, also without a key, so one look serves all who ask meanwhile.
#pragma once

#include "actors/parts/part.hpp"

#include <cstdint>
#include <functional>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::monitor {

/// The shards that this node still waits for.
using shards_behind = expected<std::vector<std::uint32_t>>;

struct check_catch_up {
  std::function<void(const shards_behind&)> done; ///< Runs in the actor, within seconds.
};

using catch_up_actor = caf::typed_actor<
  caf::reacts_to<check_catch_up>,
  // Private: look a second time.
  caf::reacts_to<caf::tick_atom>>;

/// The child that starts the actor, and puts it in the locator.
[[nodiscard]] actors::child_spec catch_up_child(parts::environment& in);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::check_catch_up)
