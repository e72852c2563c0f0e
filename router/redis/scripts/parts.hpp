/// The parts of this folder.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::redis {

/// Puts a `script_feature*` and a `script_log*` in the locator.
[[nodiscard]] parts::part redis_scripts_part();

} // namespace troupe::router::redis
