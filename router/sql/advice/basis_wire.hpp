/// Builds and reads the input of the what-if commands `sql explain` and `sql check FILE`: the
/// sharding map (which servers have which tables) as it would be if further tables were sharded.
#pragma once

#include "router/sql/advice/advice.pb.h"
#include "router/sql/advice/verdict.hpp"
#include "router/sql/keeper/definitions.hpp"

#include <string>
#include <vector>

namespace troupe::sql {

/// Decodes a node's reply into the map and settings for the planner. Fails with ec::malformed.
[[nodiscard]] expected<advice_basis>
read_basis(const v1::SqlBasisQuery::Reply& x, std::string database);

/// Adds the tables of `x` to `map` as if they were sharded. Returns notes on what it had to assume,
/// and on definitions that would be refused. Fails if a table lacks its shard key column.
/// @param found the definitions of those tables that a server has.
[[nodiscard]] expected<std::vector<std::string>> overlay_tables(
  sharding_map& map, const v1::SqlOverlayQuery& x, const definition_map& found);

} // namespace troupe::sql
