/// The part of a node that this folder describes.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::sql {

/// The keeper of the map of SQL databases.
[[nodiscard]] parts::part sql_keeper_part();

} // namespace troupe::sql
