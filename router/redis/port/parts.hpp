/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::redis {

/// Serves Redis clients, and the shell commands `get`, `set` and `del`. Publishes the evaluator
/// of Redis commands.
[[nodiscard]] parts::part redis_part();

} // namespace troupe::router::redis
