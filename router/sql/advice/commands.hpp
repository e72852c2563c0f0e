/// The shell's actions `sql explain` and `sql check FILE DATABASE`.
///
/// A log may be large, so the shell's own process reads and judges it. It asks the node only
/// for the map.
#pragma once

#include "actors/parts/command.hpp"
#include "router/sql/advice/basis_wire.hpp"
#include "router/sql/advice/verdict.hpp"
#include "router/sql/keeper/action.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

[[nodiscard]] std::vector<action> advice_actions();

/// Explains each statement of `text`, as one client executes them.
[[nodiscard]] parts::shown explain_sql(
  std::string_view text, const advice_basis& basis,
  const std::vector<std::string>& notes);

/// Whether the arguments of the command `sql` are those of `sql check FILE DATABASE`.
[[nodiscard]] bool is_sql_log_check(const parts::invocation& x);

/// What the shell has to ask for it. Fails with ec::invalid_argument.
/// @pre `is_sql_log_check(x)`.
[[nodiscard]] expected<v1::SqlBasisQuery> log_query(const parts::invocation& x);

/// Reads the file, which may be compressed with gzip. Blocks.
/// @pre `is_sql_log_check(x)`.
[[nodiscard]] expected<parts::shown>
check_sql_log(const parts::invocation& x, const v1::SqlBasisQuery::Reply& answer);

} // namespace troupe::sql
