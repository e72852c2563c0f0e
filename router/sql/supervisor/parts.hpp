/// The part of a node that this folder describes.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::sql {

/// Groups of database servers that troupe supervises.
[[nodiscard]] parts::part sql_group_part();

} // namespace troupe::sql
