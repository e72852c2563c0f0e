/// The admin interface of supervised SQL replication groups: their rpcs, and the command `sql`.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/rpc.hpp"

#include <vector>

namespace troupe::sql {

[[nodiscard]] std::vector<parts::rpc> group_rpcs();

[[nodiscard]] parts::command sql_command();

} // namespace troupe::sql
