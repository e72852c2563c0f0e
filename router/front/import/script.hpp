/// Follows a request through `if`, `set`, `rewrite` and `return`, and on to its answer.
#pragma once

#include "router/front/import/draft.hpp"
#include "router/front/import/request.hpp"

#include <optional>

namespace troupe::router::front::nginx {

/// The route for the request in its location. Before a location is chosen, it is nothing if the
/// server lets the request pass unchanged.
[[nodiscard]] std::optional<route_draft> route_of(symbolic_request& request);

/// The 301 with which nginx answers `/api` if the location `/api/` has `proxy_pass`.
[[nodiscard]] route_draft redirect_to_slash(symbolic_request& request);

} // namespace troupe::router::front::nginx
