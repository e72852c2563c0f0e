/// The parts of this folder.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Puts a `script_feature*` and a `script_log*` on the board.
[[nodiscard]] parts::part redis_scripts_part();

} // namespace troupe::router
