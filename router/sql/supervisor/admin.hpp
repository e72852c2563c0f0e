/// The operator's interface to the MySQL and MariaDB replication groups that troupe supervises.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/rpc.hpp"

#include <vector>

namespace troupe::sql {

[[nodiscard]] std::vector<parts::rpc> group_rpcs(); ///< The rpcs that a node serves.

[[nodiscard]] parts::command sql_command(); ///< The command `sql` of `troupe shell`.

} // namespace troupe::sql
