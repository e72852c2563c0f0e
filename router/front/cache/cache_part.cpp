#include "router/front/cache/parts.hpp"

namespace troupe::router {

parts::part front_cache_part() {
  return {.name = "front-cache", .stage = parts::part_stage::member, .needs = {"front"}};
}

std::vector<apps::front_action> front_cache_actions() { return {}; }

} // namespace troupe::router
