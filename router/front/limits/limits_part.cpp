#include "router/front/limits/parts.hpp"

namespace troupe::router {

parts::part front_limits_part() {
  return {.name = "front-limits", .stage = parts::part_stage::member, .needs = {"front"}};
}

std::vector<apps::front_action> front_limits_actions() { return {}; }

} // namespace troupe::router
