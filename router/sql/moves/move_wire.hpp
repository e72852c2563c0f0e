/// Reads and writes the entries of the catalog with the moves.
#pragma once

#include "router/sql/keeper/world.hpp"
#include "router/sql/moves/move.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

[[nodiscard]] std::string move_key(std::uint64_t id);

/// None if the value is malformed.
[[nodiscard]] std::optional<sql_move> read_sql_move(std::string_view value);
[[nodiscard]] std::string print_sql_move(const sql_move& x);

/// The oldest first. Throws ec::malformed.
[[nodiscard]] std::vector<sql_move> all_moves(sql::world& world);

/// As `sql_change_map`, for one move. Throws ec::not_found if its entry is gone.
sql_move change_move(
  sql::world& world, std::uint64_t id, const std::function<void(sql_move&)>& change);

void forget_move(sql::world& world, std::uint64_t id);

} // namespace troupe::sql
