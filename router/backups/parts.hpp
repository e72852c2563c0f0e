/// The part of a node for backups and restores.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Makes backups on a schedule and copies of shards for `troupe backup`, and takes the rows of
/// `troupe restore`.
[[nodiscard]] parts::part backups_part();

} // namespace troupe::router
