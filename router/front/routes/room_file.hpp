/// Reads the tables [rooms.NAME], and the key `room` of a route or a site.
#pragma once

#include "actors/toml/reader.hpp"
#include "router/front/routes/rules.hpp"

namespace troupe::router::front {

void read_room_rules(const toml_entry& all, rules& to);

/// `to` has what the route inherits.
void read_room(const toml_entry& x, route& to);

/// Adds the room that the table `x` of a route or a site describes in place. Rejects a route
/// that names an unknown room.
void check_room(const front::route& route, const toml_entry& x, front::rules& rules);

} // namespace troupe::router::front
