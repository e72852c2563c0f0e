/// The queries with which the port looks at servers, in both dialects. Their columns have
/// the same names in both.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/group.hpp"
#include "router/sql/protocol/gtid.hpp"
#include "router/sql/protocol/table.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// The first query of a check. Its result has one row.
[[nodiscard]] std::string_view info_query(sql_dialect x);
[[nodiscard]] server_info
read_sql_info(const sql_row& row, sql_dialect dialect, std::string version);

/// The second one. There is one row for each master that the server follows.
[[nodiscard]] std::string_view replication_query(sql_dialect x);
void read_sql_replication(const std::vector<sql_row>& rows, server_info& to);

/// The right that it needs.
[[nodiscard]] std::string_view replication_right(sql_dialect x);

/// Its result changes when a MySQL server defines a table or a view. MariaDB has such a
/// column in the first query.
[[nodiscard]] std::string_view mysql_definitions_query();

/// The global settings with which a session begins.
[[nodiscard]] std::string defaults_query(sql_dialect x);

/// Waits until a slave has these transactions. Then the column `late` is 0.
[[nodiscard]] std::string
wait_query(sql_dialect dialect, const position& x, duration within);

/// Looks from another connection for user variables and named locks of a connection to MySQL.
/// An ordinary account cannot see its own.
/// @param connection its number in the greeting. 0: the one that asks.
[[nodiscard]] std::string mysql_hidden_query(std::uint32_t connection);

/// Whether the result of that query proves that there are none.
[[nodiscard]] bool has_nothing_hidden(const std::optional<std::vector<sql_row>>& rows);

} // namespace troupe::sql
