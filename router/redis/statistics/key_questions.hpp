/// The shell command `redis keys`.
#pragma once

#include "router/redis/databases/actions.hpp"

namespace troupe::router {

[[nodiscard]] redis_action keys_action();
[[nodiscard]] parts::question keys_question();

} // namespace troupe::router
