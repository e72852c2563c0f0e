/// Reads the key `cache` of a route or a site.
#pragma once

#include "actors/toml/reader.hpp"
#include "router/front/routes/rules.hpp"

namespace troupe::apps {

/// `to` has what the route inherits.
void read_cache(const toml_entry& x, router::front_route& to);

} // namespace troupe::apps
