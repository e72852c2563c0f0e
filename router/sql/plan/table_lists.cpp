// LOCK TABLES, FLUSH, and statements such as ANALYZE TABLE.
#include "actors/base/containers.hpp"
#include "router/sql/plan/statements.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::sql::planning {

namespace {

struct listed_table {
  named_table table;
  range rest; ///< Its alias and kind of lock, or the options of the statement.
};

/// Empty if it is no such list.
std::vector<listed_table> read_table_list(const plan_input& in, range words) {
  auto result = std::vector<listed_table>{};
  for (const auto x : in.words.split(words)) {
    const auto name = in.table_at(x.first);
    if (!name || name->words.end > x.end || !in.words.is_sound())
      return {};
    result.push_back({*name, {name->words.end, x.end}});
  }
  return result;
}

plan plain_for_list(const std::vector<listed_table>& all) {
  auto result = plan{.commits = true};
  for (const auto& x : all)
    add_database(result, x.table.database);
  return result;
}

const named_table* first_existing(const std::vector<listed_table>& all) {
  for (const auto& x : all)
    if (x.table.layout && !x.table.is_missing())
      return &x.table;
  return nullptr;
}

/// Gives each schema the list of its tables.
/// @param has_locks also lists the models. SHOW CREATE TABLE and the like need their locks.
plan divide_list(
  const plan_input& in, const std::vector<listed_table>& all, std::string_view database,
  bool has_locks) {
  auto result = plan{
    .what = has_locks ? plan::kind::lock_tables : plan::kind::each,
    .name = std::string{database},
    .commits = true};
  for (const auto& x : all) {
    if (x.table.database != database)
      return refused_plan(
        fmt::format(
          "This list has sharded tables of {}, and tables of another database",
          quoted_name(database)),
        "Name the tables of one database only");
    if (x.table.layout && !has_element(result.tables, x.table.name))
      result.tables.emplace_back(x.table.name);
  }
  auto schemas = in.map.schemas_of(database);
  schemas.emplace(schemas.begin(), database);
  const auto slots = in.map.find(database)->slots;
  for (std::size_t i = 0; i < schemas.size(); ++i) {
    auto text = std::string{};
    for (const auto& [table, rest] : all) {
      const auto is_here
        = i == 0 ? has_locks || !table.is_away() || table.is_missing()
                 : table.layout && !table.is_missing()
                     && table.layout->schema == (i <= slots ? "" : schemas[i]);
      if (!is_here)
        continue;
      text.append(text.empty() ? "" : ", ").append(quoted_name(schemas[i]));
      text.append(".").append(quoted_name(table.name));
      if (has_locks)
        text.append(" ").append(in.words.raw(rest));
    }
    if (!text.empty())
      result.pieces.push_back({schemas[i], std::move(text)});
  }
  return result;
}

} // namespace

plan plan_lock(const plan_input& in) {
  const auto& words = in.words;
  if (!words.is(in.first + 1, {"table", "tables"}))
    return plan_unread(in);
  if (words.is(in.first, "unlock"))
    return words.size() == in.first + 2 && words.is_sound()
             ? plan{.what = plan::kind::unlock_tables}
             : plan_unread(in);
  const auto all = read_table_list(in, {in.first + 2, words.size()});
  if (all.empty())
    return plan_unread(in);
  const auto* mapped = first_existing(all);
  if (
    mapped && words.is(words.size() - 1, "nowait") != words.is(words.size() - 2, "wait"))
    return refused_plan(
      "LOCK TABLES of sharded tables has no WAIT or NOWAIT", "Set lock_wait_timeout");
  auto result
    = mapped ? divide_list(in, all, mapped->database, true) : plain_for_list(all);
  result.writes = result.what != plan::kind::refused
                  && words.find({in.first, words.size()}, {"write"}) < words.size();
  return result;
}

plan plan_flush(const plan_input& in) {
  const auto& words = in.words;
  const auto i
    = in.first + (words.is(in.first + 1, {"local", "no_write_to_binlog"}) ? 2 : 1);
  if (!words.is_sound())
    return plan_unread(in);
  if (words.is(i, "privileges") && i + 1 == words.size())
    return {.what = plan::kind::accounts, .commits = true};
  if (!words.is(i, {"table", "tables"}))
    return {.commits = true};
  const auto end = words.find({i, words.size()}, {"with", "for"});
  const auto all = read_table_list(in, {i + 1, end});
  if (const auto* mapped = first_existing(all); mapped && end < words.size())
    return refused_plan(
      fmt::format("{} cannot be locked with FLUSH", described(*mapped)),
      "Use LOCK TABLES");
  return plain_for_list(all);
}

plan plan_maintenance(const plan_input& in) {
  const auto& words = in.words;
  const auto i
    = in.first + (words.is(in.first + 1, {"local", "no_write_to_binlog"}) ? 2 : 1);
  if (!words.is(i, {"table", "tables", "view"}))
    return words.is(in.first, "analyze") ? plan_explain(in) : plan_unread(in);
  // The options may have commas, too.
  const auto end = words.find({i, words.size()}, {"update", "drop"});
  const auto all = read_table_list(in, {i + 1, end});
  if (all.empty())
    return plan_unread(in);
  const auto* mapped = first_existing(all);
  if (words.is(in.first, "checksum")) {
    for (const auto& x : all)
      if (x.table.is_away() && !x.table.is_missing())
        return refused_plan(
          fmt::format("{} has no CHECKSUM", described(x.table)),
          "Compute one with a SELECT, such as SUM(CRC32(...))");
    auto result = plain_for_list(all);
    result.commits = false;
    return result;
  }
  if (!mapped)
    return plain_for_list(all);
  if (std::any_of(
        all.begin(), all.end() - 1, [](const auto& x) { return !x.rest.empty(); }))
    return plan_unread(in);
  auto result = divide_list(in, all, mapped->database, false);
  const auto options = words.raw({all.back().rest.first, words.size()});
  for (auto& x : result.pieces)
    x.text = fmt::format(
      "{} {}{}{}", words.raw({0, i + 1}), x.text, options.empty() ? "" : " ", options);
  return result;
}

} // namespace troupe::sql::planning
