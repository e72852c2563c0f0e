/// Reads and compares the global variables of SQL servers that affect statements (`sql_mode`, ...).
/// They are not replicated, so the supervisor of a replication group watches for differences.
#pragma once

#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/result.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe::sql {

/// Values by name.
using global_values = std::map<std::string, std::string>;

/// Returns ", @@global.a, @@global.b, ..." for these variables, to append to a select list.
[[nodiscard]] std::string global_columns(sql_dialect x);

/// Extracts the variables from a row that was selected with `global_columns`.
[[nodiscard]] global_values read_globals(const sql_row& row);

/// The values of `wanted` that `present` does not have.
[[nodiscard]] global_values
differing_globals(const global_values& present, const global_values& wanted);

/// Returns one `SET GLOBAL` statement for each entry of `x`.
[[nodiscard]] std::vector<std::string> set_globals(const global_values& x);

/// Returns a warning with a remedy for each variable in which a slave differs from the master.
[[nodiscard]] std::vector<std::string>
warn_of_globals(const global_values& slave, const global_values& master);

} // namespace troupe::sql
