/// The steps of a move in SQL, for MariaDB and MySQL.
///
/// The rows of a snapshot pass through the mover as INSERT statements. Then it reads the
/// source's binlog from the snapshot's position on (`binlog.hpp`). So the target's master
/// gets ordinary transactions with GTIDs of its own, which its slaves confirm.
#pragma once

#include "router/sql/keeper/channel.hpp"
#include "router/sql/keeper/world.hpp"
#include "router/sql/moves/config.hpp"
#include "router/sql/moves/servers.hpp"

namespace troupe::sql {

/// @pre `world` outlives the result, and what that makes.
[[nodiscard]] move_servers_maker
transfers(sql::world& world, const move_config& config, channel_opener open);

} // namespace troupe::sql
