/// Finds the requests that the parser accepts, but that no route may get.
#pragma once

#include "router/front/proxy/front_config.hpp"
#include "router/http/head.hpp"

namespace troupe::router::front {

/// Returns the status with which to refuse the request, or 0.
/// @pre `x` comes from the parser.
[[nodiscard]] unsigned
status_of_unfit(const request_head& x, const front::config& config);

} // namespace troupe::router::front
