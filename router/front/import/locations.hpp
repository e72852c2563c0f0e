/// Turns the locations of a server, also nested ones, into one list of routes.
#pragma once

#include "router/front/import/context.hpp"
#include "router/front/import/draft.hpp"

#include <vector>

namespace troupe::router::front::nginx {

[[nodiscard]] std::vector<route_draft>
routes_of_server(import_context& context, server_info& server);

} // namespace troupe::router::front::nginx
