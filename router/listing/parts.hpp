/// The part of a node that lists stored entities and tables.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Has the shell commands that show what apps have stored.
[[nodiscard]] parts::part listing_part();

} // namespace troupe::router
