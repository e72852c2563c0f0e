/// The shell command `redis keys`.
#pragma once

#include "router/redis/databases/actions.hpp"

namespace troupe::router::redis {

[[nodiscard]] redis_action keys_action();
[[nodiscard]] parts::rpc keys_query();

} // namespace troupe::router::redis
