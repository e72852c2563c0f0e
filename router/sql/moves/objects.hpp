/// Copies and drops the tables, views, triggers, routines and events of a SQL schema (`sql move`).
#pragma once

#include "router/sql/keeper/channel.hpp"
#include "router/sql/moves/tables.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

[[nodiscard]] bool schema_exists(server_link& link, const std::string& schema);

/// Whether the schema has no table, view, routine or event.
[[nodiscard]] bool is_empty_schema(server_link& link, const std::string& schema);

/// Creates the schema at `to` if it is missing, and gives it the options that it has at `from`.
void copy_schema(channel& from, channel& to, const std::string& schema);

/// Creates the tables at `to`, without their rows. The schema must exist there.
void copy_tables(
  channel& from, channel& to, const std::string& schema,
  const std::vector<moved_table>& tables);

/// MariaDB's SHOW CREATE TABLE has `?` for a character of four bytes in a default. This gives
/// such columns their real defaults. Call it after `copy_tables`.
void copy_defaults(server_link& from, server_link& to, const std::string& schema);

/// Copies routines, views, triggers and events, with their definers and settings. The events
/// are disabled at `to`. Returns the names of those that are enabled at `from`.
[[nodiscard]] std::vector<std::string>
copy_programs(channel& from, channel& to, const std::string& schema);

/// Enables the named events, and skips those that do not exist any more.
void enable_events(
  channel& at, const std::string& schema, const std::vector<std::string>& names);

void drop_events(server_link& link, const std::string& schema);

/// Drops the schema's routines, views, triggers and events.
void drop_programs(server_link& link, const std::string& schema);

void drop_tables(server_link& link, const std::string& schema);

/// Returns the text of SHOW CREATE EVENT with the event disabled. None if it has no status.
[[nodiscard]] std::optional<std::string> disabled_event(std::string_view definition);

} // namespace troupe::sql
