/// The SQL behind a supervisor's commands for MySQL 8.0.26 to 8.4, and what it answers.
#pragma once

#include "router/sql/protocol/table.hpp"
#include "router/sql/supervisor/server_command.hpp"
#include "router/sql/supervisor/statements.hpp"

#include <string>
#include <string_view>

namespace troupe::sql {

[[nodiscard]] command_script
mysql_script_of(const server_command& x, const command_context& in);
[[nodiscard]] queries mysql_queries();
[[nodiscard]] member_info
read_mysql_info(const sql_row& variables, const sql_row& replica);

/// `SET PERSIST` overrides all files of options. The rows of this query are the statements
/// that undo it for those options on which supervision depends.
[[nodiscard]] std::string mysql_persisted_query();

/// Lists up to 10 tables whose rows CLONE would leave out, in one value.
inline constexpr auto mysql_uncopyable_query = std::string_view{
  "SELECT IFNULL(GROUP_CONCAT(name), '') FROM (SELECT CONCAT(table_schema, '.', table_name) "
  "AS name FROM information_schema.tables WHERE engine IN ('MyISAM', 'ARCHIVE', 'CSV') "
  "AND table_schema <> 'mysql' LIMIT 10) AS found"};

/// Why a server with these tables cannot be copied, and the remedy.
[[nodiscard]] std::string text_for_uncopyable(std::string_view tables);

/// Follows `ALTER USER account`. The server's rules must not refuse or expire the password.
[[nodiscard]] std::string mysql_identified_by(std::string_view password);

} // namespace troupe::sql
