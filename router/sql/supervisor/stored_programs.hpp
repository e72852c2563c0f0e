/// Builds the compound statements that a supervisor (failover manager) runs on MariaDB 10.11, after
/// `session_settings`. Each function only returns SQL; its comment says what that SQL does.
/// A slave marks each replicated scheduler event as SLAVESIDE_DISABLED, even if it is enabled. So
/// the master lists its disabled events in a replicated table, and the next one enables the others.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace troupe::sql {

/// Makes a session independent of the server's global settings.
inline constexpr auto session_settings = std::string_view{
  "SET SESSION sql_mode = '', autocommit = 1, sql_safe_updates = 0, tx_read_only = 0, "
  "tx_isolation = 'READ-COMMITTED', max_statement_time = 0, completion_type = 'NO_CHAIN', "
  "sql_select_limit = 18446744073709551615, max_join_size = 18446744073709551615"};

/// A table of the supervisor in the schema `mysql`, of MariaDB or MySQL.
struct own_table {
  std::string_view name;
  std::string_view columns;
};

inline constexpr auto own_tables = std::to_array<own_table>(
  {{"troupe_disabled_events", "db CHAR(64) COLLATE utf8mb3_bin, name CHAR(64) COLLATE "
                              "utf8mb3_general_ci, PRIMARY KEY (db, name)"},
   {"troupe_heartbeat", "id TINYINT PRIMARY KEY, beats BIGINT UNSIGNED NOT NULL"}});

/// Creates the table `x` if it is missing.
[[nodiscard]] std::string creation_of(const own_table& x);

/// Creates the tables of the supervisor if they are missing. Ends with a semicolon.
[[nodiscard]] std::string create_tables();

/// Commits a replicated write, and updates the table of disabled events. A no-op if read-only.
[[nodiscard]] std::string heartbeat_script();

/// Does the same, but only if the tables and the row of the heartbeat exist.
[[nodiscard]] std::string next_heartbeat_script();

/// Only updates the table of disabled events, and ignores errors.
[[nodiscard]] std::string list_events();

/// Gives the events the status that they had at the former master.
/// @pre the session does not write to the binlog.
[[nodiscard]] std::string take_events();

/// Kills all connections except this one and those of replication. Clients get no further answer.
[[nodiscard]] std::string end_clients_script();

} // namespace troupe::sql
