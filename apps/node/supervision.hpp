/// Arranges the actors of a part (a component of the node) beneath the node's supervisor.
/// Core actors are direct children, and the node ends if one of them ends: other nodes rely on
/// their state for the life of the process. All other actors of a part share a supervisor, which
/// restarts them with back-off. If they keep failing, it leaves the part off and raises an alert.
#pragma once

#include "actors/parts/part.hpp"

#include <span>
#include <string_view>
#include <vector>

namespace troupe::apps {

/// A restart policy without a limit, for the few parts that must not stay off.
[[nodiscard]] actors::supervisor_config restarts_for_ever();

/// Whether the actor with this name is a core actor, such as "membership" or "shards".
[[nodiscard]] bool is_of_core(std::string_view actor);

/// Returns what the node's supervisor must start for `part`, which is one of `all`.
/// @pre `in`, the part's context, outlives the result.
[[nodiscard]] std::vector<actors::child_spec> supervised_children(
  const parts::part& part, std::span<const parts::part> all, parts::environment& in);

} // namespace troupe::apps
