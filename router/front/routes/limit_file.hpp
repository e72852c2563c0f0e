/// Reads the tables [limits.NAME], and the key `limits` of a route or a site.
#pragma once

#include "actors/toml/reader.hpp"
#include "router/front/routes/rules.hpp"

namespace troupe::router::front {

void read_limit_rules(const toml_entry& all, rules& to);

/// `to` has what the route inherits.
void read_named_limits(const toml_entry& x, route& to);

/// Rejects the table `x` of a route that names an unknown limit. Turns the route's `rate_max`,
/// `burst_max` and `active_max` into a further limit of `rules`.
void check_named_limits(front::route& route, const toml_entry& x, front::rules& rules);

} // namespace troupe::router::front
