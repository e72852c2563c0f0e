/// Turns servers into sites, and their ports into settings of the node.
#pragma once

#include "router/front/import/context.hpp"
#include "router/front/import/draft.hpp"

namespace troupe::router::front::nginx {

/// Writes the settings of the node as a comment, then the groups and the sites.
void write_sites(import_context& context, routes_text& into);

} // namespace troupe::router::front::nginx
