/// The preflight check of `sql move`: finds what keeps a schema from moving to another group.
#pragma once

#include "router/sql/keeper/world.hpp"
#include "router/sql/moves/move.hpp"

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::sql {

/// Throws ec::invalid_argument with the names of what is in the way.
void check_move(
  server_link& source, server_link& target, const sharding_map& map,
  const schema_move& x);

/// The first two parts of each name with dots in a statement, outside its literals.
[[nodiscard]] std::set<std::pair<std::string, std::string>>
dotted_names(std::string_view text);

} // namespace troupe::sql
