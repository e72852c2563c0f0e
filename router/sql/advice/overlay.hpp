/// Lays tables that nobody has split yet over the map.
#pragma once

#include "router/sql/advice/basis_wire.hpp"
#include "router/sql/keeper/definitions.hpp"
#include "router/sql/keeper/world.hpp"

#include <string>
#include <vector>

namespace troupe::sql {

/// Returns sentences on what it had to assume, and on definitions that would be refused.
/// @param found the definitions of those tables that a server has.
[[nodiscard]] std::vector<std::string> lay_sql_tables(
  sharding_map& map, const sql::v1::SqlOverlayQuery& x, const sql_definitions& found);

/// A task of the keeper. It only reads.
[[nodiscard]] sql::v1::SqlOverlayQuery::Reply
overlay_sql_map(sql::world& world, const sql::v1::SqlOverlayQuery& x);

} // namespace troupe::sql
