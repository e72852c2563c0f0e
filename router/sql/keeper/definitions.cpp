#include "router/sql/keeper/definitions.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/lexer.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <zlib.h>

namespace troupe::sql {

namespace {

bool is_missing_table(const query_result& x) {
  constexpr auto unknown_database = 1049;
  constexpr auto unknown_table = 1146;
  return x.failure
         && (x.failure->code == unknown_table || x.failure->code == unknown_database);
}

std::uint32_t bits_of_integer(std::string_view type) {
  constexpr auto all = std::array<std::pair<std::string_view, std::uint32_t>, 5>{
    {{"tinyint", 8}, {"smallint", 16}, {"mediumint", 24}, {"int", 32}, {"bigint", 64}}};
  for (const auto& x : all)
    if (x.first == type)
      return x.second;
  return 0;
}

constexpr auto columns_of_columns
  = "TABLE_NAME, COLUMN_NAME, DATA_TYPE, COLUMN_TYPE, CHARACTER_MAXIMUM_LENGTH, "
    "CHARACTER_SET_NAME, COLLATION_NAME, EXTRA, COLUMN_DEFAULT";

defined_column column_in(const std::vector<std::string>& row, bool is_mysql) {
  using kind = table_column::kind;
  const auto& type = row.at(2);
  const auto& collation = row.at(6);
  const auto& extra = row.at(7);
  auto result = defined_column{{row[1]}, row[5]};
  auto& x = result.routed;
  if (const auto bits = bits_of_integer(type); bits != 0) {
    x.what = kind::integer;
    x.size = bits;
    x.is_unsigned = has_substring(row[3], "unsigned");
  } else if (type == "varbinary") {
    x.what = kind::bytes;
  } else if (
    type == "varchar" && collation.starts_with("utf8mb4_")
    && (collation.ends_with("_nopad_bin") || collation == "utf8mb4_0900_bin")) {
    // A smaller character set stores `?` for what it lacks, which has another slot.
    x.what = kind::text;
  }
  if (x.what == kind::bytes || x.what == kind::text)
    x.size = static_cast<std::uint32_t>(count_in(row[4]));
  x.is_id = has_substring(extra, "auto_increment");
  x.is_invisible = has_substring(extra, "INVISIBLE");
  // MySQL shows a constant without quotes.
  x.has_varying_default
    = (!is_mysql || has_substring(extra, "DEFAULT_GENERATED")) && is_varying(row.at(8));
  result.is_generated = has_substring(extra, " GENERATED");
  return result;
}

void read_foreign_keys(
  server_link& link, const std::string& schema, const std::string& only,
  definition_map& all) {
  for (const auto& x : link.run(fmt::format(
         "SELECT TABLE_NAME, CONSTRAINT_NAME, COLUMN_NAME, REFERENCED_TABLE_SCHEMA, "
         "REFERENCED_TABLE_NAME, REFERENCED_COLUMN_NAME FROM "
         "information_schema.KEY_COLUMN_USAGE WHERE TABLE_SCHEMA = {}{} AND "
         "REFERENCED_TABLE_NAME IS NOT NULL ORDER BY ORDINAL_POSITION",
         quoted_text(schema), only))) {
    auto& key = all[x.at(0)].foreign_keys[x.at(1)];
    key.parent = x.at(3) == schema ? x.at(4) : fmt::format("{}.{}", x[3], x.at(4));
    key.columns.emplace_back(x[2], x.at(5));
  }
  for (const auto& x : link.run(fmt::format(
         "SELECT TABLE_NAME, CONSTRAINT_NAME, UPDATE_RULE, DELETE_RULE FROM "
         "information_schema.REFERENTIAL_CONSTRAINTS WHERE CONSTRAINT_SCHEMA = {}{}",
         quoted_text(schema), only))) {
    auto& key = all[x.at(0)].foreign_keys[x.at(1)];
    key.on_update = x.at(2);
    key.on_delete = x.at(3);
  }
}

} // namespace

const defined_column* definition::column(std::string_view name) const {
  const auto found = std::ranges::find_if(columns, [name](const defined_column& x) {
    return sql_id(x.routed.name) == sql_id(name);
  });
  return found == columns.end() ? nullptr : &*found;
}

std::vector<table_column> definition::routed_columns() const {
  auto result = std::vector<table_column>{};
  for (const auto& x : columns)
    result.push_back(x.routed);
  return result;
}

definition_map read_definitions(
  server_link& link, const std::string& schema, const std::vector<std::string>& tables) {
  const auto only = tables.empty()
                      ? std::string{}
                      : fmt::format(" AND TABLE_NAME IN ({})", quoted_texts(tables));
  const auto where = fmt::format("WHERE TABLE_SCHEMA = {}{}", quoted_text(schema), only);
  auto result = definition_map{};
  for (const auto& x : link.run(
         "SELECT TABLE_NAME, TABLE_TYPE, ENGINE IN (SELECT ENGINE FROM "
         "information_schema.ENGINES WHERE TRANSACTIONS = 'YES') FROM "
         "information_schema.TABLES "
         + where))
    result[x.at(0)] = {x.at(2) == "1", x.at(1) == "BASE TABLE"};
  for (const auto& x : link.run(fmt::format(
         "SELECT {} FROM information_schema.COLUMNS {} ORDER BY ORDINAL_POSITION",
         columns_of_columns, where)))
    result[x.at(0)].columns.push_back(column_in(x, link.server().is_mysql));
  for (const auto& x : link.run(fmt::format(
         "SELECT TABLE_NAME, INDEX_NAME, IF(SUB_PART IS NULL, COLUMN_NAME, '') FROM "
         "information_schema.STATISTICS {} AND NON_UNIQUE = 0 ORDER BY SEQ_IN_INDEX",
         where)))
    result[x.at(0)].unique_indexes[x.at(1)].push_back(x.at(2));
  read_foreign_keys(link, schema, only, result);
  // IN may ignore the letter case.
  if (!tables.empty())
    std::erase_if(
      result, [&tables](const auto& x) { return !has_element(tables, x.first); });
  return result;
}

std::vector<sql_values> rows_about_table(server_link& link, const std::string& query) {
  auto result = link.execute(query, statement_deadline);
  if (result.failure && !is_missing_table(result))
    link.throw_error(*result.failure);
  return std::move(result.rows);
}

std::vector<std::string> show_tables(server_link& link, const std::string& schema) {
  auto result = std::vector<std::string>{};
  for (const auto& x : rows_about_table(link, "SHOW TABLES FROM " + quoted_name(schema)))
    result.push_back(x.at(0).value_or(""));
  return result;
}

std::string qualified(std::string_view schema, std::string_view table) {
  return quoted_name(schema) + "." + quoted_name(table);
}

std::string quoted_texts(const std::vector<std::string>& texts) {
  return join(texts, ", ", quoted_text);
}

std::string creation::form() const {
  // MySQL adds the character set to a column whose collation was named.
  constexpr auto charset = std::string_view{" CHARACTER SET "};
  auto result = statement;
  for (auto at = result.find(charset); at != result.npos;
       at = result.find(charset, at + 1))
    if (const auto end = result.find(' ', at + charset.size());
        end != result.npos && result.compare(end, 9, " COLLATE ") == 0)
      result.erase(at, end - at);
  return result;
}

creation
show_create(server_link& link, const std::string& schema, const std::string& table) {
  const auto rows
    = rows_about_table(link, "SHOW CREATE TABLE " + qualified(schema, table));
  if (rows.empty())
    return {};
  auto result = creation{rows.front().at(1).value_or("")};
  // It follows the engine. A comment has its line breaks escaped.
  constexpr auto engine = std::string_view{"\n) ENGINE="};
  constexpr auto option = std::string_view{" AUTO_INCREMENT="};
  auto& text = result.statement;
  const auto at = text.find(engine) == text.npos
                    ? text.npos
                    : text.find(' ', text.find(engine) + engine.size());
  if (at != text.npos && text.compare(at, option.size(), option) == 0) {
    result.next_id = count_in(std::string_view{text}.substr(at + option.size()));
    text.erase(at, text.find(' ', at + 1) - at);
  }
  return result;
}

std::uint32_t fingerprint_of(
  server_link& link, const std::string& schema, const std::vector<std::string>& tables) {
  auto all = std::string{};
  for (const auto& x : tables)
    all += show_create(link, schema, x).form();
  const auto* bytes = static_cast<const Bytef*>(static_cast<const void*>(all.data()));
  return static_cast<std::uint32_t>(::crc32_z(0, bytes, all.size()));
}

bool has_any_row(server_link& link, const std::string& schema, const std::string& table) {
  const auto query = fmt::format("SELECT 1 FROM {} LIMIT 1", qualified(schema, table));
  return !rows_about_table(link, query).empty()
         || !rows_about_table(link, query + " LOCK IN SHARE MODE").empty();
}

bool is_varying(std::string_view expression) {
  // A function that is not known to be constant counts as varying.
  constexpr auto constant = std::string_view{
    " current_timestamp now curdate curtime utc_timestamp utc_date utc_time unix_timestamp "
    "json_array json_object concat concat_ws lcase ucase lower upper cast convert char "
    "binary decimal unhex hex coalesce ifnull if left right substr length char_length abs "
    "round floor date year point st_geometryfromtext st_geomfromtext and or not in "};
  auto words = lexer{expression, syntax{}};
  auto last = lexeme{};
  for (auto x = words.next(); x.what != lexeme::kind::end; x = words.next()) {
    if (x.what == lexeme::kind::variable || x.what == lexeme::kind::system)
      return true;
    if (
      x.is("(") && last.is_name()
      && !has_substring(constant, " " + lower_case(last.inner) + " "))
      return true;
    last = x;
  }
  return false;
}

database_description describe_database(
  sql::world& world, const std::string& database,
  const std::vector<std::string>& tables) {
  auto result = database_description{current_map(world)};
  auto groups = std::vector<std::string>{};
  auto surveys = std::vector<std::function<void()>>{};
  for (const auto& each : world.groups()) {
    groups.push_back(each.first);
    surveys.emplace_back([&, group = each.first] {
      const auto link = world.connect(group);
      for (const auto& name : databases_at(*link))
        result.map.groups.emplace(name, group);
      const auto is_home = result.map.group_of(database) == group;
      if (is_home || result.server_version == 0) {
        result.is_mysql = link->server().is_mysql;
        result.server_version = version_number(link->server().version);
      }
      if (is_home && !tables.empty())
        result.tables = read_definitions(*link, database, tables);
    });
  }
  const auto failures = world.run_concurrently(std::move(surveys));
  for (std::size_t i = 0; i < failures.size(); ++i)
    if (failures[i])
      result.silent_groups[groups.at(i)] = failures[i];
  return result;
}

} // namespace troupe::sql
