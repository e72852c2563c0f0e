/// Finds the mistakes of a route that no single key shows, and values that cannot be meant.
#pragma once

#include "router/front/routes/route_file.hpp"

#include <string>

namespace troupe::router::front {

/// `x` is the table that `route` was read from.
void check_route(
  const front::route& route, const toml_entry& x, const doubt_list& doubts);

/// The same for the keys that a site can have.
void check_inherited(
  const front::route& route, const toml_entry& x, const doubt_list& doubts);

/// Returns why no request can have this host, or an empty text. `in_site` allows "www.*".
[[nodiscard]] std::string host_problem(const std::string& host, bool in_site);

/// "routes.toml:12", the line of the table's header.
[[nodiscard]] std::string origin_of_table(const toml_entry& x);

} // namespace troupe::router::front
