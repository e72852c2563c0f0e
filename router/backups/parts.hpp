/// Plugs backup and restore into a node, as a *part*: a module with its settings, actors and rpcs.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Returns the part that makes scheduled backups, snapshots shards for the command `troupe backup`,
/// and writes the rows that `troupe restore` sends.
[[nodiscard]] parts::part backups_part();

} // namespace troupe::router
