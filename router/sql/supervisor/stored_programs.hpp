/// Compound statements that a supervisor runs on a server. For MariaDB 10.11, in a session
/// that has executed `session_settings`.
///
/// A slave marks each replicated event as SLAVESIDE_DISABLED, whether it is enabled at the
/// master or not. So the master lists its disabled events in a table that is replicated,
/// and the next master enables all others.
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

[[nodiscard]] std::string creation_of(const own_table& x);

/// Creates the tables of the supervisor if they are missing. Ends with a semicolon.
[[nodiscard]] std::string create_tables();

/// Commits a write that is replicated, and lists the disabled events. Does nothing on a
/// read-only server.
[[nodiscard]] std::string heartbeat_script();

/// Only lists the disabled events, and ignores errors.
[[nodiscard]] std::string list_events();

/// Gives the events the status that they had at the former master.
/// @pre the session does not write to the binlog.
[[nodiscard]] std::string take_events();

/// Ends all connections except the own one and those of replication. Their clients get no
/// further answer.
[[nodiscard]] std::string end_clients_script();

} // namespace troupe::sql
