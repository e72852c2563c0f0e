#include "router/sql/advice/overlay.hpp"

#include "router/sql/advice/basis_wire.hpp"
#include "router/sql/keeper/world.hpp"
#include "router/sql/map/map_wire.hpp"
#include "router/sql/protocol/lexer.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using sql::v1::SqlOverlayQuery;
using column_kind = table_column::kind;

constexpr std::uint32_t usual_slots = 32;
constexpr std::uint32_t assumed_text_size = 3'072; // The longest that an index takes.

table_column assumed_column(const SqlOverlayQuery::Table& x) {
  if (x.has_text_key())
    return {x.key(), column_kind::text, assumed_text_size};
  return {x.key().empty() ? "id" : x.key(), column_kind::integer, 64};
}

std::string
note_on_missing(const std::string& database, const SqlOverlayQuery::Table& x) {
  const auto missing = fmt::format("No server has the table {}.{}", database, x.name());
  if (x.key().empty())
    return missing + ", so its columns are unknown.";
  return fmt::format(
    "{}, so only its key is known, and taken for {}.", missing,
    x.has_text_key()
      ? "a text"
      : fmt::format("an integer ({}={}:text says otherwise)", x.name(), x.key()));
}

/// What the keeper would say if the table were created so.
std::optional<sql_error> judge_definition(
  const sharded_database& database, const std::string& table, const definition& x) {
  return judge_sql_change(
    {database, {table}, "", {}, {{table, x}}, [](const std::string&) { return false; }});
}

/// Adds the databases of a group to the map. If it has the one in question, reads its tables.
void survey_group(
  sql::world& world, const std::string& group, const SqlOverlayQuery& x,
  sharding_map& map, sql_definitions& found, SqlOverlayQuery::Reply& reply) {
  const auto link = world.connect(group);
  for (const auto& name : databases_at(*link))
    map.groups.emplace(name, group);
  const auto is_home = map.group_of(x.database()) == group;
  if (is_home || reply.server_version() == 0) {
    reply.set_is_mysql(link->server().is_mysql);
    reply.set_server_version(version_number(link->server().version));
  }
  auto names = std::vector<std::string>{};
  for (const auto& each : x.tables())
    names.push_back(each.name());
  if (is_home && !names.empty())
    found = read_sql_definitions(*link, x.database(), names);
}

} // namespace

std::vector<std::string> lay_sql_tables(
  sharding_map& map, const SqlOverlayQuery& x, const sql_definitions& found) {
  auto notes = std::vector<std::string>{};
  if (x.tables().empty() && map.find(x.database()) == nullptr)
    return notes;
  auto& database = map.sharded[x.database()];
  database.slots = x.slots() != 0        ? x.slots()
                   : database.slots != 0 ? database.slots
                                         : usual_slots;
  for (const auto& each : x.tables()) {
    auto& layout = database.tables[each.name()];
    layout = {
      each.key().empty() ? table_layout::kind::global : table_layout::kind::split,
      each.key()};
    const auto definition = found.find(each.name());
    if (definition == found.end()) {
      layout.columns = {assumed_column(each)};
      notes.push_back(note_on_missing(x.database(), each));
      continue;
    }
    layout.columns = definition->second.routed_columns();
    if (!each.key().empty() && layout.column(each.key()) == nullptr)
      sql_throw(
        ec::invalid_argument,

        "the table {}.{} has no column '{}'", x.database(), each.name(), each.key());
  }
  for (const auto& [name, definition] : found) {
    if (!database.tables.contains(name))
      continue;
    if (const auto why = judge_definition(database, name, definition))
      notes.push_back(
        fmt::format("The definition of {} would be refused: {}.", name, why->text));
    auto& layout = database.tables.at(name);
    for (auto& column :
         layout.columns) // The statements are judged as if that were mended.
      if (&column == layout.column(layout.key) && column.what == column_kind::other) {
        column.what = column_kind::text;
        column.size = assumed_text_size;
      }
  }
  return notes;
}

SqlOverlayQuery::Reply overlay_sql_map(sql::world& world, const SqlOverlayQuery& x) {
  if (x.slots() > slots_max)
    sql_throw(ec::invalid_argument, "there can be {} slots", slots_max);
  auto reply = SqlOverlayQuery::Reply{};
  auto map = current_map(world);
  auto found = sql_definitions{};
  auto groups = std::vector<std::string>{};
  auto surveys = std::vector<std::function<void()>>{};
  for (const auto& each : world.groups()) {
    groups.push_back(each.first);
    surveys.emplace_back(
      [&, group = each.first] { survey_group(world, group, x, map, found, reply); });
  }
  const auto failures = world.side_by_side(std::move(surveys));
  for (std::size_t i = 0; i < failures.size(); ++i)
    if (failures[i])
      reply.add_notes(shown_line(fmt::format(
        "The group {} has not told its databases and tables: {}.", groups.at(i),
        sentence_of(failures[i]))));
  for (const auto& note : lay_sql_tables(map, x, found))
    reply.add_notes(shown_line(note));
  reply.set_map(print_sql_map(map));
  return reply;
}

} // namespace troupe::sql
