/// Reads the key `cache` of a route or a site.
#pragma once

#include "actors/toml/reader.hpp"
#include "router/front/routes/rules.hpp"

#include <vector>

namespace troupe::router::front {

/// `to` has what the route inherits.
void read_cache(const toml_entry& x, route& to);

/// Sets `cache_rule::version`. `root` is the whole file.
void set_cache_versions(const toml_entry& root, std::vector<route>& routes);

} // namespace troupe::router::front
