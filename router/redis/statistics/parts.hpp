/// The part of a node that reports on the databases of the Redis port.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::redis {

/// Publishes `keyspace_source*`, and has the shell command `redis`.
[[nodiscard]] parts::part redis_statistics_part();

} // namespace troupe::router::redis
