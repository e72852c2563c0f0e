#include "router/sql/port/places.hpp"

#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

void places::follow(std::shared_ptr<const sharding_map> x) {
  if (x->version >= map_->version)
    map_ = std::move(x);
  find_outdated();
}

void places::listed(const std::string& group, names schemas, versions marks) {
  marks_[group] = std::move(marks);
  std::erase_if(schemas, is_sql_server_database);
  listed_[group] = std::move(schemas);
  find_outdated();
}

void places::find_outdated() {
  outdated_.clear();
  for (const auto& [group, marks] : marks_)
    for (const auto& [database, version] : marks)
      if (map_->lags(database, version, group))
        outdated_.insert(database);
  // Release 0.3 writes no marks. Only a trial schema and slots show what it has sharded.
  auto all = std::set<std::string_view>{};
  for (const auto& [group, schemas] : listed_)
    if (schemas)
      all.insert(schemas->begin(), schemas->end());
  for (const auto x : all)
    if (
      all.contains(trial_schema(x)) && map_->group_of(x).empty()
      && std::ranges::any_of(
        all, [x](auto each) { return is_named_as_sql_slot(each, x); }))
      outdated_.emplace(x);
}

std::optional<sql_error> places::doubt(std::string_view schema) const {
  if (!has_doubts())
    return std::nullopt;
  for (const auto& x : outdated_)
    if (schema == x || schema.starts_with(x + "__"))
      return sql_error{1105, "HY000", "troupe: " + text_for_outdated(x)};
  const auto group = find(schema).group;
  // Global tables can be read while their home is down.
  if (
    !group || marks_.contains(*group)
    || std::ranges::any_of(
      marks_, [schema](const auto& x) { return x.second.contains(schema); }))
    return std::nullopt;
  return sql_error{
    1105, "08S01",
    fmt::format(
      "The group '{}' has not answered yet; 'sql status' in the troupe shell says why",
      *group)};
}

place_of_schema places::find(std::string_view schema) const {
  const auto mapped = map_->group_of(schema);
  if (only_ && !mapped.empty() && mapped != *only_)
    return {
      .why = sql_refusal(
        fmt::format(
          "'{}' is in the group '{}', and this port serves only '{}'", schema, mapped,
          *only_),
        R"(Use a node with sql.group = "*")")};
  if (only_)
    return {*only_};
  if (!mapped.empty())
    return {mapped};
  auto result = place_of_schema{};
  for (const auto& [group, schemas] : listed_) {
    if (!schemas || !schemas->contains(schema))
      continue;
    if (result.group)
      return {
        .why = sql_refusal(
          fmt::format(
            "The groups '{}' and '{}' both have a database '{}'", *result.group, group,
            schema),
          "Rename one of them by a dump, or use a node whose sql.group names its group")};
    result.group = group;
  }
  return result;
}

bool places::has(std::string_view group, std::string_view database) const {
  return is_sql_server_database(database) || find(database).group == group
         || map_->uses(database, group);
}

bool places::shows(std::string_view group, std::string_view schema) const {
  const auto mapped = map_->group_of(schema);
  return map_->database_of(schema).empty() && (mapped.empty() || mapped == group);
}

std::vector<std::string> places::emptiest() const {
  auto counted = std::vector<std::pair<std::size_t, std::string>>{};
  for (const auto& [group, schemas] : listed_)
    if (schemas)
      counted.emplace_back(schemas->size(), group);
  std::ranges::sort(counted);
  auto result = std::vector<std::string>{};
  result.reserve(counted.size());
  for (auto& x : counted)
    result.push_back(std::move(x.second));
  return result;
}

std::string_view places::silent_group() const {
  const auto found
    = std::ranges::find_if(listed_, [](const auto& x) { return !x.second; });
  return found == listed_.end() ? std::string_view{} : found->first;
}

} // namespace troupe::sql
