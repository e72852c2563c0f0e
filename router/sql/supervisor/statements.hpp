/// The SQL behind a supervisor's orders, and what servers answer.
/// `statements.cpp` has that of MariaDB 10.11, and `mysql_statements.cpp` that of MySQL.
#pragma once

#include "router/sql/protocol/table.hpp"
#include "router/sql/supervisor/orders.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// The lock that a supervisor's connection has on a server. Only its owner sends orders.
/// A server releases it when the connection has ended, and with it its last statement.
inline constexpr auto control_lock = std::string_view{"troupe.control"};

/// What the statements need besides the order.
struct order_context {
  const record* group = nullptr;
  std::string user;      ///< Accounts for replication are called `<user>_<server_id>`.
  std::string password;  ///< Of all these accounts.
  duration timeout{};    ///< For locks of the server.
  bool uses_tls = false; ///< For replication.
};

/// Stands before a statement whose failure does not end its script. KILL needs none.
inline constexpr auto sql_may_fail = std::string_view{"/* may fail */ "};

struct sql_script {
  /// MySQL has no loops outside of stored programs. So the rows of a SELECT are further
  /// statements, in the column `statement`. They are executed next, and may fail.
  std::vector<std::string> statements{};

  /// Then this query is repeated until its value is 0. Empty: it is not needed.
  std::string until_zero{};

  /// Then this payload is sent, and the connection ends with the first answer. Empty: none.
  std::string last_command{};
};

/// @pre `x` is no `check`.
[[nodiscard]] sql_script script_of(const server_command& x, const order_context& in);

/// What a supervisor sends besides orders.
struct queries {
  std::string settings;  ///< Makes a session independent of the global settings.
  std::string variables; ///< Of a check. Its first row goes to `read_info`.
  std::string slave;     ///< The same.
  std::string heartbeat; ///< Commits a write that is replicated.
};

[[nodiscard]] queries queries_of(sql_dialect x);

/// @param slave empty if the server follows nobody.
/// @param binlog the answer to `binlog_query`, if it is known.
[[nodiscard]] member_info read_info(
  sql_dialect x, const sql_row& variables, const sql_row& slave,
  const sql_row& binlog = {});

/// Quotes a text.
[[nodiscard]] std::string sql_text(std::string_view x);

} // namespace troupe::sql
