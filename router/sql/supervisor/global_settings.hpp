/// The global variables of a server that change what a statement does or returns. They are
/// not replicated, so they can differ between the servers of a group.
#pragma once

#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/table.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe::sql {

/// Values by name.
using sql_globals = std::map<std::string, std::string>;

/// The columns of a `SELECT` that returns them, each after a comma.
[[nodiscard]] std::string global_columns(sql_dialect x);

/// Reads these columns.
[[nodiscard]] sql_globals read_globals(const sql_row& row);

/// The values of `wanted` that `present` does not have.
[[nodiscard]] sql_globals
differing_globals(const sql_globals& present, const sql_globals& wanted);

/// `SET GLOBAL` for each of them.
[[nodiscard]] std::vector<std::string> set_globals(const sql_globals& x);

/// One sentence with a remedy for each value of a slave that is not that of the master.
[[nodiscard]] std::vector<std::string>
warn_of_globals(const sql_globals& slave, const sql_globals& master);

} // namespace troupe::sql
