/// The global variables of a server that change what a statement does or returns. They are
/// not replicated, so they can differ between the servers of a group.
#pragma once

#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/result.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe::sql {

/// Values by name.
using global_values = std::map<std::string, std::string>;

/// The columns of a `SELECT` that returns them, each after a comma.
[[nodiscard]] std::string global_columns(sql_dialect x);

/// Reads these columns.
[[nodiscard]] global_values read_globals(const sql_row& row);

/// The values of `wanted` that `present` does not have.
[[nodiscard]] global_values
differing_globals(const global_values& present, const global_values& wanted);

/// `SET GLOBAL` for each of them.
[[nodiscard]] std::vector<std::string> set_globals(const global_values& x);

/// One sentence with a remedy for each value of a slave that is not that of the master.
[[nodiscard]] std::vector<std::string>
warn_of_globals(const global_values& slave, const global_values& master);

} // namespace troupe::sql
