#include "router/front/room/parts.hpp"

namespace troupe::router {

parts::part front_room_part() {
  return {.name = "front-room", .stage = parts::part_stage::member, .needs = {"front"}};
}

std::vector<apps::front_action> front_room_actions() { return {}; }

} // namespace troupe::router
