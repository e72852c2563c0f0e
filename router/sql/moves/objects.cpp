#include "router/sql/moves/objects.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/keeper/definitions.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto create_word = std::string_view{"CREATE"};
constexpr auto nowhere = std::string_view::npos;

struct stored_program {
  std::string kind; // As in SHOW CREATE.
  std::string name;
};

/// The answer of SHOW CREATE.
struct program_text {
  std::string text{};
  std::string settings{};  // Of the session that has created it, for SET.
  std::string collation{}; // That its database had then. Empty: it does not matter.
};

std::vector<stored_program> programs_in(server_link& link, const std::string& query) {
  auto result = std::vector<stored_program>{};
  for (auto& x : link.run(query))
    result.push_back({std::move(x.at(0)), std::move(x.at(1))});
  return result;
}

/// A package precedes its body.
std::vector<stored_program> routines_in(server_link& link, const std::string& schema) {
  return programs_in(
    link, "SELECT routine_type, routine_name FROM information_schema.routines WHERE "
            + name_equals("routine_schema", schema)
            + " ORDER BY CHAR_LENGTH(routine_type), routine_name");
}

std::vector<stored_program> views_in(server_link& link, const std::string& schema) {
  return programs_in(
    link, "SELECT 'VIEW', table_name FROM information_schema.tables WHERE "
            + name_equals("table_schema", schema)
            + " AND table_type = 'VIEW' ORDER BY table_name");
}

std::vector<stored_program> triggers_in(server_link& link, const std::string& schema) {
  return programs_in(
    link, "SELECT 'TRIGGER', trigger_name FROM information_schema.triggers WHERE "
            + name_equals("event_object_schema", schema) + " ORDER BY action_order");
}

std::vector<stored_program> events_in(
  server_link& link, const std::string& schema, std::string_view condition = "TRUE") {
  return programs_in(
    link, fmt::format(
            "SELECT 'EVENT', event_name FROM information_schema.events WHERE {} AND {}",
            name_equals("event_schema", schema), condition));
}

program_text text_of(channel& from, const std::string& schema, const stored_program& x) {
  from.send_query(fmt::format("SHOW CREATE {} {}", x.kind, qualified(schema, x.name)));
  const auto shown = from.receive_well(statement_deadline);
  auto result = program_text{.settings = "foreign_key_checks = 0"};
  for (auto i = std::size_t{0}; i < shown.columns.size() && !shown.rows.empty(); ++i) {
    const auto& column = shown.columns[i].name;
    const auto value = shown.rows.front().at(i).value_or("");
    if (column.starts_with("Create ") || column == "SQL Original Statement")
      result.text = value;
    else if (column == "Database Collation")
      result.collation = value;
    else if (
      column == "sql_mode" || column == "time_zone" || column == "character_set_client"
      || column == "collation_connection")
      result.settings += fmt::format(", {} = {}", column, quoted_text(value));
  }
  if (!result.text.starts_with(create_word))
    fail_task(ec::wrong_state, "the server does not show the {} {}", x.kind, x.name);
  return result;
}

/// Returns the server's error.
std::optional<sql_error>
define_program(channel& at, const std::string& schema, const program_text& x) {
  const auto alter = [&](const std::string& collation) {
    at.run(fmt::format(
      "ALTER DATABASE {} COLLATE {}", quoted_name(schema), quoted_name(collation)));
  };
  const auto usual = at.value("SELECT @@collation_database");
  const auto differs = !x.collation.empty() && x.collation != usual;
  if (differs)
    alter(x.collation);
  at.run("SET " + x.settings);
  auto failure = at.execute(x.text, statement_deadline).failure;
  at.reset_settings();
  if (differs)
    alter(usual);
  return failure;
}

[[noreturn]] void
throw_undefined(const channel& at, const stored_program& x, const sql_error& why) {
  fail_task(
    ec::wrong_state, "the master of {} refuses the {} {} with error {}: {}",
    at.server().group, x.kind, x.name, why.code, why.text);
}

/// A view can be created after the views that it names.
void copy_views(channel& from, channel& to, const std::string& schema) {
  for (auto left = views_in(from, schema); !left.empty();) {
    auto failed = std::vector<stored_program>{};
    auto why = sql_error{};
    for (const auto& x : left) {
      if (auto failure = define_program(to, schema, text_of(from, schema, x))) {
        failed.push_back(x);
        why = std::move(*failure);
      }
    }
    if (failed.size() == left.size())
      throw_undefined(to, failed.back(), why);
    left.assign(failed.rbegin(), failed.rend());
  }
}

/// Skips names and literals. Before the comment of an event, none has a backslash escape.
std::size_t find_unquoted(std::string_view text, std::string_view wanted) {
  auto quote = '\0';
  for (auto i = std::size_t{0}; i < text.size(); ++i) {
    if (quote != 0)
      quote = text[i] == quote ? '\0' : quote;
    else if (text[i] == '`' || text[i] == '"' || text[i] == '\'')
      quote = text[i];
    else if (text.substr(i).starts_with(wanted))
      return i;
  }
  return nowhere;
}

void drop_all(
  server_link& link, const std::string& schema,
  const std::vector<stored_program>& programs) {
  for (const auto& x : programs)
    link.run(
      fmt::format("DROP {} IF EXISTS {}", x.kind, qualified(schema, x.name)),
      long_deadline);
}

std::vector<stored_program> tables_in(server_link& link, const std::string& schema) {
  return programs_in(
    link, "SELECT 'TABLE', table_name FROM information_schema.tables WHERE "
            + name_equals("table_schema", schema) + " AND table_type <> 'VIEW'");
}

/// DEFAULT() would need a row of the table. A temporary table is not logged.
std::string
default_of(server_link& link, const std::string& table, const std::string& column) {
  link.run(fmt::format(
    "CREATE TEMPORARY TABLE mysql.troupe_default SELECT {} AS x FROM {} LIMIT 0", column,
    table));
  link.run("INSERT INTO mysql.troupe_default VALUES ()");
  auto result = link.value("SELECT CONVERT(x USING utf8mb4) FROM mysql.troupe_default");
  link.run("DROP TEMPORARY TABLE mysql.troupe_default");
  return result;
}

} // namespace

bool schema_exists(server_link& link, const std::string& schema) {
  return has_element(databases_at(link), schema);
}

bool is_empty_schema(server_link& link, const std::string& schema) {
  return tables_in(link, schema).empty() && views_in(link, schema).empty()
         && routines_in(link, schema).empty() && events_in(link, schema).empty();
}

void copy_schema(channel& from, channel& to, const std::string& schema) {
  const auto name = quoted_name(schema);
  auto text = from.run("SHOW CREATE DATABASE " + name).at(0).at(1);
  if (schema_exists(to, schema))
    text.replace(0, create_word.size(), "ALTER");
  to.run(text);
}

void copy_tables(
  channel& from, channel& to, const std::string& schema,
  const std::vector<moved_table>& tables) {
  to.run("USE " + quoted_name(schema));
  for (const auto& x : tables) {
    const auto program = stored_program{x.is_sequence ? "SEQUENCE" : "TABLE", x.name};
    const auto text = text_of(from, schema, program).text;
    if (const auto failure = to.execute(text, long_deadline).failure)
      throw_undefined(to, program, *failure);
  }
  const auto made = read_moved_tables(to, schema);
  for (auto i = std::size_t{0}; i < tables.size(); ++i)
    if (i >= made.size() || made[i] != tables[i])
      fail_task(
        ec::wrong_state, "the table {} has got other columns at the target",
        tables[i].name);
}

void copy_defaults(server_link& from, server_link& to, const std::string& schema) {
  for (const auto& x : from.run(
         "SELECT table_name, column_name FROM information_schema.columns WHERE "
           + name_equals("table_schema", schema)
           + " AND data_type LIKE '%char' AND column_default LIKE '''%?%'''",
         long_deadline)) {
    const auto table = qualified(schema, x.at(0));
    const auto column = quoted_name(x.at(1));
    const auto wanted = default_of(from, table, column);
    if (wanted != default_of(to, table, column))
      to.run(fmt::format(
        "ALTER TABLE {} ALTER {} SET DEFAULT {}", table, column, quoted_text(wanted)));
  }
}

std::vector<std::string>
copy_programs(channel& from, channel& to, const std::string& schema) {
  const auto copy_all = [&](const std::vector<stored_program>& programs) {
    for (const auto& x : programs) {
      auto program = text_of(from, schema, x);
      if (x.kind == "EVENT")
        program.text = disabled_event(program.text).value_or("");
      if (const auto failure = define_program(to, schema, program))
        throw_undefined(to, x, *failure);
    }
  };
  to.run("USE " + quoted_name(schema));
  copy_all(routines_in(from, schema));
  copy_views(from, to, schema);
  copy_all(triggers_in(from, schema));
  copy_all(events_in(from, schema));
  auto result = std::vector<std::string>{};
  for (auto& x : events_in(from, schema, "status = 'ENABLED'"))
    result.push_back(std::move(x.name));
  return result;
}

/// ALTER EVENT takes the definer and the character set from its session.
void enable_events(
  channel& at, const std::string& schema, const std::vector<std::string>& names) {
  for (const auto& x : events_in(at, schema, "status <> 'ENABLED'")) {
    if (!has_element(names, x.name))
      continue;
    auto program = text_of(at, schema, x);
    program.text = program.text.substr(0, find_unquoted(program.text, " ON SCHEDULE "))
                     .replace(0, create_word.size(), "ALTER")
                     .append(" ENABLE");
    program.collation.clear(); // Clients use the schema already.
    at.run("USE " + quoted_name(schema));
    if (const auto failure = define_program(at, schema, program))
      throw_undefined(at, x, *failure);
  }
}

void drop_events(server_link& link, const std::string& schema) {
  drop_all(link, schema, events_in(link, schema));
}

void drop_programs(server_link& link, const std::string& schema) {
  drop_events(link, schema);
  drop_all(link, schema, triggers_in(link, schema));
  drop_all(link, schema, views_in(link, schema));
  for (const auto& x : routines_in(link, schema)) {
    const auto needs_mode = x.kind.starts_with("PACKAGE");
    if (needs_mode)
      link.run("SET @troupe_mode = @@sql_mode, sql_mode = ORACLE");
    drop_all(link, schema, {x});
    if (needs_mode)
      link.run("SET sql_mode = @troupe_mode");
  }
}

void drop_tables(server_link& link, const std::string& schema) {
  drop_all(link, schema, tables_in(link, schema));
}

std::optional<std::string> disabled_event(std::string_view definition) {
  constexpr auto before = std::string_view{" PRESERVE "};
  constexpr auto enabled = std::string_view{"ENABLE"};
  const auto at = find_unquoted(definition, before);
  if (at == nowhere)
    return std::nullopt;
  auto result = std::string{definition};
  if (definition.substr(at + before.size()).starts_with(enabled))
    result.replace(at + before.size(), enabled.size(), "DISABLE");
  return result;
}

} // namespace troupe::sql
