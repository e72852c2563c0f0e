/// The part of this folder.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::sql {

/// Answers the questions of `sql explain` and `sql check FILE`.
[[nodiscard]] parts::part sql_advice_part();

} // namespace troupe::sql
