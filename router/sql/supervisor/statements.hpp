/// Builds the SQL with which a supervisor (failover manager) checks and reconfigures the servers of
/// a replication group, and parses the answers. For MariaDB 10.11 and MySQL. Does no I/O.
#pragma once

#include "router/sql/protocol/result.hpp"
#include "router/sql/supervisor/server_command.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// The lock that a supervisor's connection has on a server. Only its owner sends commands.
/// A server releases it when the connection has ended, and with it its last statement.
inline constexpr auto control_lock = std::string_view{"troupe.control"};

/// What the statements need besides the command.
struct command_context {
  const record* group = nullptr; ///< The members and their roles.
  std::string user;      ///< Accounts for replication are called `<user>_<server_id>`.
  std::string password;  ///< All these accounts have it.
  duration timeout{};    ///< For locks of the server.
  bool uses_tls = false; ///< For replication.
};

/// Stands before a statement whose failure does not end its script. KILL needs none.
inline constexpr auto may_fail_mark = std::string_view{"/* may fail */ "};

/// The steps that perform one `server_command`.
struct command_script {
  /// Run first, in order. If a SELECT returns a column `statement`, its values run next and may
  /// fail. This replaces loops, which MySQL has only in stored programs.
  std::vector<std::string> statements{};

  /// Then this query is repeated until its value is 0. Empty: it is not needed.
  std::string until_zero{};

  /// Then this payload is sent, and the connection ends with the first answer. Empty: none.
  std::string last_command{};
};

/// Returns the SQL that performs a command. @pre `x` is not a `check`.
[[nodiscard]] command_script
script_of(const server_command& x, const command_context& in);

/// What a supervisor sends besides commands.
struct queries {
  std::string settings;  ///< Makes a session independent of the global settings.
  std::string variables; ///< The first query of a health check, for `read_info`.
  std::string slave;     ///< Its second query: the slave status.
  std::string heartbeat; ///< Commits a write that is replicated.
  /// Does the same after a heartbeat that has changed a row, but creates neither tables nor that
  /// row. A dump that has just dropped them would fail if they were back.
  std::string next_heartbeat;
};

[[nodiscard]] queries queries_of(sql_dialect x);

/// Parses the rows of a health check. `slave` is empty if the server has no master.
/// @param binlog the answer to `binlog_query`, if it is known.
[[nodiscard]] member_info read_info(
  sql_dialect x, const sql_row& variables, const sql_row& slave,
  const sql_row& binlog = {});

/// Returns `x` as an escaped SQL string literal.
[[nodiscard]] std::string quote_text(std::string_view x);

// -- what the statements for MariaDB and for MySQL have in common

/// The `server_id` of a slave while its node replays its relay log. A slave skips
/// transactions with its own `server_id`, and may need some of them back.
inline constexpr auto replay_id = std::uint32_t{4'294'967'295};

/// The quoted user with which the server `id` replicates.
[[nodiscard]] std::string replication_user(const command_context& in, member_id id);

/// Returns the `until_zero` query that counts connections of slaves not in `x.slaves`, or "".
[[nodiscard]] std::string
count_refused(const server_command& x, const command_context& in);

/// Returns the SQL that sets `sync_relay_log`. Only a semi-synchronous slave needs `at_once`; with
/// it, other slaves could not catch up with a busy master.
[[nodiscard]] std::string sync_received(bool at_once);

/// Returns the SQL that sets a new `server_id`. A server skips transactions with its own id, but a
/// former master may need lost ones back. A master gets a new id too, as the id shows the epoch.
[[nodiscard]] std::string take_new_id(const server_command& x, const command_context& in);

/// Returns the SQL that limits the session's lock waits to `in.timeout`, within 1 to 3 seconds.
[[nodiscard]] std::string limit_lock_waits(const command_context& in);

/// Returns a COM_BINLOG_DUMP payload. From a semi-sync slave, it acknowledges all before `place`.
[[nodiscard]] std::string binlog_request(const binlog_place& place);

/// Returns the statements of `command_kind::repair`.
[[nodiscard]] std::vector<std::string> repair_accounts(const command_context& in);

/// Adds the statements that correct `x.wrong_settings`.
void correct_settings(const server_command& x, command_script& out);

/// Returns the columns and FROM that `queries::variables` has in both dialects.
[[nodiscard]] std::string common_columns(sql_dialect x);
/// Parses the result of those columns.
[[nodiscard]] member_info read_common_info(const sql_row& variables);

/// Reads the columns of SHOW SLAVE STATUS that differ only in the words for `master` and `slave`.
/// Returns false if the server follows nobody.
[[nodiscard]] bool read_slave_status(
  const sql_row& row, const std::string& master, const std::string& slave,
  member_info& out);

// -- `script_of`, `queries_of` and `read_info` for MySQL 8.0.26 to 8.4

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

/// Returns the error text, with a remedy, for a server with such `tables`.
[[nodiscard]] std::string text_for_uncopyable(std::string_view tables);

/// Returns the password clause of `ALTER USER`. Server policy must not refuse or expire it.
[[nodiscard]] std::string mysql_identified_by(std::string_view password);

} // namespace troupe::sql
