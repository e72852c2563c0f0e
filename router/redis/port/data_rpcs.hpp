/// Redis commands for the shell and the HTTP API.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/rpc.hpp"

#include <vector>

namespace troupe::router::redis {

[[nodiscard]] parts::rpc data_query();

/// Returns `get`, `set` and `del`.
[[nodiscard]] std::vector<parts::command> data_shell_commands();

} // namespace troupe::router::redis
