/// Finds out beforehand why a schema cannot move.
#pragma once

#include "router/sql/keeper/world.hpp"
#include "router/sql/moves/move.hpp"

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router {

/// Throws ec::invalid_argument with the names of what is in the way.
void sql_check_move(
  sql_link& source, sql_link& target, const sql_map& map, const sql_move& x);

/// The first two parts of each name with dots in a statement, outside its literals.
[[nodiscard]] std::set<std::pair<std::string, std::string>>
sql_dotted_names(std::string_view text);

} // namespace troupe::router
