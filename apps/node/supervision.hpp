/// Arranges the actors of a part beneath the node's supervisor.
///
/// The actors of the core are children of that supervisor, and the node ends with each of them:
/// other nodes rely on their state for a whole incarnation. All other actors of a part share a
/// supervisor, which starts them again after a growing pause. If they keep ending, it leaves the
/// part off and raises an alert.
#pragma once

#include "actors/parts/part.hpp"

#include <span>
#include <string_view>
#include <vector>

namespace troupe::apps {

/// For the few parts that must not stay off.
[[nodiscard]] actors::supervisor_config restarts_for_ever();

[[nodiscard]] bool is_of_core(std::string_view actor);

/// Returns the children of the node's supervisor for `part`, which is one of `all`.
/// @pre `in` outlives them.
[[nodiscard]] std::vector<actors::child_spec> supervised_children(
  const parts::part& part, std::span<const parts::part> all, parts::environment& in);

} // namespace troupe::apps
