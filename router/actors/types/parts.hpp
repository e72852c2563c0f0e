/// The node module ("part") that keeps apps from misreading stored data after a schema change.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Returns the module. It gives others a `std::shared_ptr<type_checks>`, and shows recorded types.
[[nodiscard]] parts::part types_part();

} // namespace troupe::router
