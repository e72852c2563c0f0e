#include "router/sql/keeper/marks.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "router/sql/keeper/definitions.hpp"
#include "router/sql/map/map_wire.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

/// Call it before reading the map, which is then at least as new as the marks of its keeper.
std::map<std::string, mark> marks_at(server_link& link) {
  auto result = std::map<std::string, mark>{};
  for (const auto& x : rows_about_table(
         link, "SELECT db, version, grp, part FROM mysql.troupe_map ORDER BY version"))
    result[x.at(0).value_or("")] = {
      count_in(x.at(1).value_or("")), x.at(2).value_or(""),
      or_throw(read_sql_map(x.at(3).value_or("")))};
  return result;
}

} // namespace

group_survey survey_groups(sql::world& world) {
  auto result = group_survey{};
  auto tasks = std::vector<std::function<void()>>{};
  for (const auto& x : world.groups())
    tasks.emplace_back([&world, group = x.first, &info = result[x.first]] {
      const auto why = try_call([&] {
        const auto link = world.connect(group);
        info.is_mysql = link->server().is_mysql;
        info.keeps_case = link->value("SELECT @@lower_case_table_names") == "0";
        info.marks = marks_at(*link);
        info.databases = databases_at(*link);
      });
      info.failure = why ? sentence_of(why) : std::string{};
    });
  world.run_concurrently(std::move(tasks));
  return result;
}

std::vector<std::string> groups_with(const group_survey& all, const std::string& schema) {
  auto result = std::vector<std::string>{};
  for (const auto& [group, info] : all)
    if (has_element(info.databases, schema))
      result.push_back(group);
  return result;
}

void write_marks(sql::world& world, server_link& link, std::string_view renewed) {
  const auto& group = link.server().group;
  auto marks = marks_at(link);
  const auto map = current_map(world);
  for (const auto& name : map.databases()) {
    if (!marks.contains(name) && !map.uses(name, group))
      continue;
    if (marks.empty())
      link.run(
        "CREATE TABLE IF NOT EXISTS mysql.troupe_map (db VARBINARY(256), version BIGINT "
        "UNSIGNED, grp VARBINARY(256), part BLOB, PRIMARY KEY (db, version)) ENGINE = InnoDB");
    const auto& old = marks[name];
    const auto part = map.part_of(name);
    if (
      old.version > map.version
      || (old.part == part && old.group == group && name != renewed))
      continue;
    // A row for each version, so that a late write cannot replace a newer mark.
    link.run(fmt::format(
      "REPLACE INTO mysql.troupe_map VALUES ({}, {}, {}, x'{}')", quoted_text(name),
      map.version, quoted_text(group), to_hex(print_sql_map(part))));
    link.run(fmt::format(
      "DELETE FROM mysql.troupe_map WHERE db = {} AND version < {}", quoted_text(name),
      map.version));
  }
}

void check_marks(sql::world& world, server_link& link, const std::string& schema) {
  for (const auto& [name, mark] : marks_at(link))
    if (mark.part.groups.contains(schema) && current_map(world).lags(name, mark.version))
      fail_task(ec::wrong_state, text_for_outdated(name));
}

} // namespace troupe::sql
