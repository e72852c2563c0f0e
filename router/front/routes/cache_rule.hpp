/// What a route says about the response cache.
#pragma once

namespace troupe::router {

struct cache_rule {};

} // namespace troupe::router
