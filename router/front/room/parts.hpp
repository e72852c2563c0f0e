/// The part of a node that this folder describes, and its actions of the command `front`.
#pragma once

#include "actors/parts/part.hpp"
#include "router/front/proxy/action.hpp"

#include <vector>

namespace troupe::router::front {

[[nodiscard]] parts::part front_room_part();
[[nodiscard]] std::vector<action> room_actions();

} // namespace troupe::router::front
