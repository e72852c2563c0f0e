/// A table that computes a value from a request, as `map` of nginx. Templates read {map.NAME}.
#pragma once

#include "router/front/routes/re2_pattern.hpp"
#include "router/front/routes/route_template.hpp"

#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace troupe::router::front {

struct value_map {
  route_template subject;
  std::unordered_map<std::string, route_template> exact{}; ///< Keys are in lower case.
  std::vector<std::pair<text_pattern, route_template>> patterns{};
  route_template otherwise{};
  bool is_volatile = false; ///< Otherwise a request keeps the value of its first look-up.
};

/// The values that a request keeps. The list is immutable, so copies of its facts can share it.
struct kept_map_value {
  const value_map* map = nullptr;
  std::vector<route_template::piece> pieces;
  std::shared_ptr<const kept_map_value> next;
};

/// No map reads itself, directly or through others.
struct value_maps {
  std::map<std::string, value_map> by_name; ///< In lower case.
};

} // namespace troupe::router::front
