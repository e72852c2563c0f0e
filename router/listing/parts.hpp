/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Has the shell commands that show what apps have stored.
[[nodiscard]] parts::part listing_part();

} // namespace troupe::router
