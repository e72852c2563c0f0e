/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::front {

/// Gives the load balancer its certificates: from files, from the catalog, and by ACME.
[[nodiscard]] parts::part certificates_part();

} // namespace troupe::router::front
