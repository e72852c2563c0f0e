/// The part of a node that this folder describes.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::apps {

/// The HTTP load balancer. Off unless front.listen is set.
[[nodiscard]] parts::part front_part();

} // namespace troupe::apps
