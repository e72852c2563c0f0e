/// The shell subcommands (*actions*) that predict how the SQL proxy would route statements after
/// sharding: `sql explain` for given statements, and `sql check FILE DATABASE` for a query log.
/// A log may be large, so the shell checks it locally, and asks the node only for the sharding map.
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

/// Explains the statements of `text` as one session, under the map in `basis`. Appends `notes`.
[[nodiscard]] parts::shown explain_sql(
  std::string_view text, const advice_basis& basis,
  const std::vector<std::string>& notes);

/// Whether the arguments of the command `sql` are those of `sql check FILE DATABASE`.
[[nodiscard]] bool is_sql_log_check(const parts::invocation& x);

/// Builds the request for the sharding map that the check needs. Fails with ec::invalid_argument.
/// @pre `is_sql_log_check(x)`.
[[nodiscard]] expected<v1::SqlBasisQuery> log_query(const parts::invocation& x);

/// Checks the log file, which may be gzipped, against the `answer` to `log_query`. Blocks.
/// @pre `is_sql_log_check(x)`.
[[nodiscard]] expected<parts::shown>
check_sql_log(const parts::invocation& x, const v1::SqlBasisQuery::Reply& answer);

} // namespace troupe::sql
