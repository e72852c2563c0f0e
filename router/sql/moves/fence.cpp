#include "router/sql/moves/fence.hpp"

#include "router/sql/keeper/channel.hpp"
#include "router/sql/keeper/definitions.hpp"

#include <map>
#include <set>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

struct fenced_schema {
  std::set<std::string> tables{};
  std::map<std::string, std::string> real_names{}; // Of those that are fenced.
};

fenced_schema read_fence(server_link& link, const std::string& schema) {
  auto result = fenced_schema{};
  for (const auto& x : link.run(
         "SELECT table_name FROM information_schema.tables WHERE "
         + name_equals("table_schema", schema) + " AND table_type <> 'VIEW'"))
    result.tables.insert(x.at(0));
  for (const auto& x : link.run(
         "SELECT fenced, name FROM mysql.troupe_fences WHERE db = "
         + quoted_text(schema)))
    if (result.tables.contains(x.at(0)))
      result.real_names[x.at(0)] = x.at(1);
  return result;
}

std::string renaming(const std::vector<std::string>& steps) {
  return steps.empty() ? "" : fmt::format("RENAME TABLE {}", fmt::join(steps, ", "));
}

/// Somebody may have created a table with the name of a fenced one. It keeps its rows under
/// another name.
std::vector<std::string>
rename_back(server_link& link, const std::string& schema, const std::string& into) {
  auto found = read_fence(link, schema);
  auto steps = std::vector<std::string>{};
  auto strays = std::vector<std::string>{};
  const auto rename = [&](const std::string& from, const std::string& to) {
    steps.push_back(
      fmt::format("{} TO {}", qualified(schema, from), qualified(into, to)));
  };
  const auto put_aside = [&](const std::string& from, const std::string& to) {
    rename(from, to);
    strays.push_back(qualified(into, to));
  };
  for (const auto& [fenced, name] : found.real_names) {
    if (found.tables.erase(name) > 0)
      put_aside(name, "troupe_stray_" + link.value("SELECT UUID_SHORT()"));
    found.tables.erase(fenced);
    rename(fenced, name);
  }
  if (into != schema)
    for (const auto& x : found.tables)
      put_aside(x, x);
  if (!steps.empty())
    link.run(renaming(steps), long_deadline);
  return strays;
}

void forget_names(server_link& link, const std::string& schema) {
  link.run("DELETE FROM mysql.troupe_fences WHERE db = " + quoted_text(schema));
}

} // namespace

std::string fenced_name(std::size_t table) {
  return fmt::format("{}{}", fence_prefix, table);
}

std::string fence_statement(
  const std::string& schema, const std::vector<moved_table>& tables, bool lifts) {
  auto steps = std::vector<std::string>{};
  for (auto i = std::size_t{0}; i < tables.size(); ++i) {
    const auto real = qualified(schema, tables[i].name);
    const auto fenced = qualified(schema, fenced_name(i));
    steps.push_back(
      fmt::format("{} TO {}", lifts ? fenced : real, lifts ? real : fenced));
  }
  return renaming(steps);
}

// A master that crashes right after DDL may need a new copy, so it is not executed in vain.
void prepare_fences(server_link& link) {
  if (link.run("SHOW TABLES FROM mysql LIKE 'troupe\\_fences'").empty())
    link.run(
      "CREATE TABLE IF NOT EXISTS mysql.troupe_fences (db VARBINARY(256), fenced "
      "VARBINARY(64), name VARBINARY(256), PRIMARY KEY (db, fenced)) ENGINE = InnoDB");
}

void store_names(
  server_link& link, const std::string& schema, const std::vector<moved_table>& tables) {
  forget_names(link, schema);
  auto rows = std::vector<std::string>{};
  for (auto i = std::size_t{0}; i < tables.size(); ++i)
    rows.push_back(fmt::format(
      "({}, '{}', {})", quoted_text(schema), fenced_name(i),
      quoted_text(tables[i].name)));
  if (!rows.empty())
    link.run(
      fmt::format("INSERT INTO mysql.troupe_fences VALUES {}", fmt::join(rows, ", ")));
}

void await_slave(server_link& link) {
  link.run("REPLACE INTO mysql.troupe_fences VALUES ('', '', UUID())");
}

std::vector<std::string> lift_fence(server_link& link, const std::string& schema) {
  return rename_back(link, schema, schema);
}

std::vector<std::string>
archive_tables(server_link& link, const std::string& schema, const std::string& archive) {
  link.run("CREATE DATABASE IF NOT EXISTS " + quoted_name(archive));
  auto strays = rename_back(link, schema, archive);
  forget_names(link, schema);
  return strays;
}

} // namespace troupe::sql
