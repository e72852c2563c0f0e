/// The SQL behind a supervisor's orders, and what servers answer. For MariaDB 10.11.
#pragma once

#include "router/sql/protocol/table.hpp"
#include "router/sql/supervisor/orders.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// The lock that a supervisor's connection has on a server. Only its owner sends orders.
/// MariaDB releases it when the connection has ended, and with it its last statement.
inline constexpr auto sql_control_lock = std::string_view{"troupe.control"};

/// What the statements need besides the order.
struct sql_order_context {
  const sql_record* group = nullptr;
  std::string user;      ///< Accounts for replication are called `<user>_<server_id>`.
  std::string password;  ///< Of all these accounts.
  duration patience{};   ///< For locks of the server.
  bool uses_tls = false; ///< For replication.
};

struct sql_script {
  std::vector<std::string> statements{};

  /// Then this query is repeated until its value is 0. Empty: it is not needed.
  std::string until_zero{};

  /// Then this payload is sent, and the connection ends with the first answer. Empty: none.
  std::string last_command{};
};

/// @pre `x` is no `check`.
[[nodiscard]] sql_script script_of(const sql_order& x, const sql_order_context& in);

/// The queries of a check. Their first rows go to `read_facts`.
[[nodiscard]] std::string sql_variables_query();
inline constexpr auto sql_slave_query = std::string_view{"SHOW SLAVE STATUS"};

/// @param slave empty if the server follows nobody.
[[nodiscard]] sql_member_facts read_facts(const sql_row& variables, const sql_row& slave);

/// Quotes a text for MariaDB.
[[nodiscard]] std::string sql_text(std::string_view x);

} // namespace troupe::router
