/// Fences (makes unusable) the old copy of a SQL schema that moves to other servers, by one
/// `RENAME TABLE` of all its tables. That statement waits for open transactions, stops
/// administrators too, is atomic, and is replicated. The table `mysql.troupe_fences` has the real
/// names meanwhile.
#pragma once

#include "router/sql/keeper/marks.hpp"
#include "router/sql/moves/tables.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace troupe::sql {

/// Returns the name that the table with this index has behind the fence.
[[nodiscard]] std::string fenced_name(std::size_t table);

/// Returns the RENAME TABLE that sets the fence, or removes it if `lifts`. Empty without tables.
[[nodiscard]] std::string fence_statement(
  const std::string& schema, const std::vector<moved_table>& tables, bool lifts = false);

/// Creates `mysql.troupe_fences` if it is missing. Call it before the functions below.
void prepare_fences(server_link& link);

/// Records the tables' real names in `mysql.troupe_fences`. Call it before the fence.
void store_names(
  server_link& link, const std::string& schema, const std::vector<moved_table>& tables);

/// A replication barrier: commits a write. Afterwards every later master has all that this one has
/// logged, also a statement that was killed while it waited for a slave.
void await_slave(server_link& link);

/// Gives fenced tables their names back, if there are any. Returns the full names of the
/// *stray* tables: those that somebody has created behind the fence, and that it has renamed.
[[nodiscard]] std::vector<std::string>
lift_fence(server_link& link, const std::string& schema);

/// Puts all tables into the database `archive`, under their real names. Returns the strays.
/// @pre the schema has no triggers.
[[nodiscard]] std::vector<std::string>
archive_tables(server_link& link, const std::string& schema, const std::string& archive);

} // namespace troupe::sql
