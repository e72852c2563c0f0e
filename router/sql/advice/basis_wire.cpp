#include "router/sql/advice/basis_wire.hpp"

#include "router/sql/map/map_wire.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using v1::SqlOverlayQuery;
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
  return judge_change(
    {database, {table}, "", {}, {{table, x}}, [](const std::string&) { return false; }});
}

} // namespace

expected<advice_basis>
read_basis(const v1::SqlBasisQuery::Reply& x, std::string database) {
  auto map = read_sql_map(x.overlay().map());
  if (!map)
    return map.error();
  auto result = advice_basis{
    .map = std::move(*map),
    .database = std::move(database),
    .merge_bytes_max = x.merge_bytes_max(),
    .allows_several = x.allows_several()};
  result.syntax.is_mysql = x.overlay().is_mysql();
  if (x.overlay().server_version() != 0)
    result.syntax.version = x.overlay().server_version();
  return result;
}

expected<std::vector<std::string>>
overlay_tables(sharding_map& map, const SqlOverlayQuery& x, const definition_map& found) {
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
      return fail(
        ec::invalid_argument,
        fmt::format(
          "the table {}.{} has no column '{}'", x.database(), each.name(), each.key()));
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

} // namespace troupe::sql
