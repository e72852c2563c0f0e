/// Lays tables that nobody has split yet over the map.
#pragma once

#include "router/sql/advice/basis_wire.hpp"
#include "router/sql/keeper/definitions.hpp"

#include <string>
#include <vector>

namespace troupe::sql {

/// Adds the tables of `x`, which nobody has split yet, to `map`. Returns sentences on what it had
/// to assume, and on definitions that would be refused. Fails if a key is no column.
/// @param found the definitions of those tables that a server has.
[[nodiscard]] expected<std::vector<std::string>> lay_sql_tables(
  sharding_map& map, const sql::v1::SqlOverlayQuery& x, const sql_definitions& found);

} // namespace troupe::sql
