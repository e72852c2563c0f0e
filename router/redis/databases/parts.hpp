/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::redis {

/// Publishes the `database_directory`, and answers questions about it.
[[nodiscard]] parts::part redis_databases_part();

} // namespace troupe::router::redis
