/// The commands `rules`, `service` and `provider`, and their documents.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Gives the service router what people have decided about calls.
[[nodiscard]] parts::part call_policy_part();

} // namespace troupe::router
