/// The part of a node that this folder describes, and its actions of the command `sql`.
#pragma once

#include "actors/parts/part.hpp"
#include "router/sql/keeper/action.hpp"

#include <vector>

namespace troupe::sql {

/// Moves of schemas between groups of database servers.
[[nodiscard]] parts::part sql_moves_part();

[[nodiscard]] std::vector<action> move_actions();

} // namespace troupe::sql
