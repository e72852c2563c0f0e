#include "router/sql/protocol/known_tables.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr std::size_t known_tables_max = 100'000;
constexpr auto views_depth_max = 8;

/// Other names depend on the character set, or have escapes.
bool is_simple_name(std::string_view x) {
  return !x.empty() && x.size() <= 64 && std::ranges::all_of(x, [](char each) {
    return each >= ' ' && each <= '~' && each != '`' && each != '"';
  });
}

/// Others keep their rows in memory or elsewhere, or describe the server.
bool is_replicated(std::string_view engine) {
  return engine == "InnoDB" || engine == "Aria" || engine == "MyISAM"
         || engine == "ROCKSDB";
}

} // namespace

const std::string& known_tables::key_of(
  std::string_view user, std::string_view database, std::string_view name) const {
  return key_.assign(user).append(1, '\0').append(database).append(1, '\0').append(name);
}

known_tables::verdict known_tables::judge(
  std::string_view user, std::string_view database, const std::vector<table_name>& tables,
  int depth) const {
  for (const auto& x : tables) {
    const auto where = x.database.empty() ? database : std::string_view{x.database};
    const auto found = all_.find(key_of(user, where, x.name));
    if (found == all_.end() && is_simple_name(where) && is_simple_name(x.name))
      return {.missing = table_name{std::string{where}, x.name}};
    if (found == all_.end() || !found->second.is_safe || depth > views_depth_max)
      return {.is_safe = false};
    auto inner = judge(user, where, found->second.tables, depth + 1);
    if (!inner.is_safe || inner.missing)
      return inner;
  }
  return {};
}

std::string known_tables::query_for(const table_name& x) {
  return fmt::format(
    "SELECT table_type AS kind, engine AS engine, (SELECT CAST(view_definition AS BINARY) "
    "FROM information_schema.views WHERE table_schema={0} AND table_name={1}) AS definition "
    "FROM information_schema.tables WHERE table_schema={0} AND table_name={1} LIMIT 1",
    utf8_literal(x.database), utf8_literal(x.name));
}

void known_tables::learn(
  std::string_view user, const table_name& x,
  const std::optional<std::vector<sql_row>>& rows, bool is_mysql) {
  if (all_.size() >= known_tables_max) // They are soon learned again.
    all_.clear();
  auto& result = all_[key_of(user, x.database, x.name)];
  // A name of WITH, or a mistake. The master repeats what fails at a slave.
  result = {.is_safe = rows && rows->empty()};
  if (!rows || rows->empty() || x.database == "mysql")
    return;
  const auto kind = value_of(rows->front(), "kind");
  if (kind == "VIEW") { // Its definition is empty without the right SHOW VIEW.
    auto view
      = read_sql_statement(value_of(rows->front(), "definition"), {.is_mysql = is_mysql});
    result = {view.is_safe(), std::move(view.tables)};
  } else {
    result.is_safe = kind != "SEQUENCE" && kind != "SYSTEM VIEW"
                     && is_replicated(value_of(rows->front(), "engine"));
  }
}

bool known_tables::may_lock(const std::vector<std::uint64_t>& routines) const {
  return std::ranges::any_of(routines, [this](auto x) { return locking_.contains(x); });
}

std::string known_tables::locking_query() {
  return "WITH RECURSIVE keepers AS (SELECT name, body_utf8 FROM mysql.proc WHERE "
         "db <> 'sys' AND "
         "LOCATE('release_lock', CONVERT(body_utf8 USING utf8mb4)) = 0), locking AS (SELECT "
         "name FROM keepers WHERE LOCATE('get_lock', CONVERT(body_utf8 USING utf8mb4)) > 0 "
         "UNION SELECT k.name FROM keepers k JOIN locking l ON LOCATE(CONCAT(l.name, '('), "
         "REPLACE(CONVERT(k.body_utf8 USING utf8mb4), '`', '')) > 0) "
         "SELECT name FROM locking LIMIT 10000";
}

void known_tables::learn_locking(const std::vector<sql_row>& rows) {
  locking_.clear();
  for (const auto& row : rows)
    locking_.insert(sql_id(value_of(row, "name")));
  knows_locking_ = true;
}

const guard_verdict* known_tables::find_procedure(const table_name& x) const {
  return find_or_null(procedures_, key_of({}, x.database, x.name));
}

std::string known_tables::procedure_query(const table_name& x, bool is_mysql) {
  // In `information_schema.routines`, MySQL's literals have lost their escapes.
  if (is_mysql)
    return fmt::format(
      "SHOW CREATE PROCEDURE `{}`.`{}`", replace_all(x.database, "`", "``"),
      replace_all(x.name, "`", "``"));
  return fmt::format(
    "SELECT CONCAT('(', param_list, CHAR(10), ')', body) AS `Create Procedure`, sql_mode FROM "
    "mysql.proc WHERE db={} AND name={} AND type='PROCEDURE' LIMIT 1",
    utf8_literal(x.database), utf8_literal(x.name));
}

void known_tables::learn_procedure(
  const table_name& x, const std::vector<sql_row>& rows, sql::syntax syntax) {
  if (procedures_.size() >= known_tables_max)
    procedures_.clear();
  auto& result = procedures_[key_of({}, x.database, x.name)];
  // Those of `sys` switch the binlog off only for their temporary tables.
  if (rows.empty() || x.database == "sys")
    return;
  const auto modes = value_of(rows.front(), "sql_mode");
  syntax.has_escapes = !has_substring(modes, "NO_BACKSLASH_ESCAPES");
  syntax.has_ansi_quotes = has_substring(modes, "ANSI_QUOTES");
  syntax.charset = sql::syntax::pairs::none;
  result = guard_sql(
    value_of(rows.front(), "Create Procedure"), {syntax, text_origin::fixed, true});
  if (result.refusal)
    result.refusal->text.insert(0, fmt::format("Procedure {}.{}: ", x.database, x.name));
}

void known_tables::forget() {
  procedures_.clear();
  all_.clear();
  knows_locking_ = false;
}

} // namespace troupe::sql
