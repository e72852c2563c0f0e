/// The part of a node that checks the schemas of stored entities and tables.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Publishes a `std::shared_ptr<type_checks>`, and shows the recorded types.
[[nodiscard]] parts::part types_part();

} // namespace troupe::router
