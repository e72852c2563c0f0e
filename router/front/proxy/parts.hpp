/// The part of a node that this folder describes.
#pragma once

#include "actors/parts/part.hpp"
#include "router/front/proxy/action.hpp"

#include <vector>

namespace troupe::router::front {

/// The HTTP load balancer. Off unless front.listen is set. `actions` are added to its command.
[[nodiscard]] parts::part front_part(std::vector<action> actions = {});

} // namespace troupe::router::front
