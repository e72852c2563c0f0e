#include "router/sql/map/map.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <zlib.h>

namespace troupe::sql {

const table_column* table_layout::column(std::string_view name) const {
  const auto found = std::ranges::find_if(
    columns, [name](const table_column& x) { return is_same_sql_column(x.name, name); });
  return found == columns.end() ? nullptr : &*found;
}

const table_column* table_layout::id_column() const {
  const auto found = std::ranges::find(columns, true, &table_column::is_id);
  return found == columns.end() ? nullptr : &*found;
}

const sharded_database* sharding_map::find(std::string_view database) const {
  return find_or_null(sharded, database);
}

const table_layout*
sharding_map::find(std::string_view database, std::string_view table) const {
  const auto* all = find(database);
  return all == nullptr ? nullptr : find_or_null(all->tables, table);
}

std::string_view sharding_map::group_of(std::string_view schema) const {
  const auto found = groups.find(schema);
  return found == groups.end() ? std::string_view{} : found->second;
}

std::string_view sharding_map::database_of(std::string_view schema) const {
  for (auto at = schema.find("__"); at != schema.npos; at = schema.find("__", at + 1))
    if (const auto found = sharded.find(schema.substr(0, at)); found != sharded.end())
      return found->first;
  return {};
}

std::vector<std::string> sharding_map::schemas_of(std::string_view database) const {
  auto result = std::vector<std::string>{};
  const auto* all = find(database);
  if (all == nullptr)
    return result;
  for (std::uint32_t i = 0; i < all->slots; ++i)
    result.push_back(slot_schema(database, i, all->slots));
  for (const auto& x : all->tables)
    if (!x.second.schema.empty() && !has_element(result, x.second.schema))
      result.push_back(x.second.schema);
  return result;
}

std::vector<std::string> sharding_map::databases() const {
  auto result = std::vector<std::string>{};
  for (const auto& x : groups)
    if (database_of(x.first).empty())
      result.push_back(x.first);
  return result;
}

bool sharding_map::uses(std::string_view database, std::string_view group) const {
  if (group_of(database) == group)
    return true;
  if (find(database) == nullptr)
    return false;
  const auto first = std::string{database}.append("__");
  for (auto i = groups.lower_bound(first);
       i != groups.end() && i->first.starts_with(first); ++i)
    if (i->second == group)
      return true;
  return false;
}

sharding_map sharding_map::part_of(const std::string& database) const {
  auto result = sharding_map{};
  result.groups[database] = group_of(database);
  for (const auto& x : schemas_of(database))
    result.groups[x] = group_of(x);
  if (const auto* x = find(database))
    result.sharded[database] = {x->slots, x->tables};
  return result;
}

bool sharding_map::lags(
  std::string_view database, std::uint64_t marked, std::string_view group) const {
  return !groups.contains(database)
         || (marked > version && (group.empty() || uses(database, group)));
}

std::string text_for_outdated(std::string_view database) {
  return fmt::format(
    "the servers have a newer map of '{}' than this node. If that lasts, and no other cluster "
    "uses them, use 'sql adopt' in the troupe shell",
    database);
}

std::string
slot_schema(std::string_view database, std::uint32_t slot, std::uint32_t slots) {
  auto result = std::string{database}.append("__");
  if (slots > 100)
    result += static_cast<char>('0' + slot / 100);
  result += static_cast<char>('0' + slot / 10 % 10);
  result += static_cast<char>('0' + slot % 10);
  return result;
}

bool is_named_as_sql_slot(std::string_view schema, std::string_view database) {
  const auto number = database.size() + 2;
  return (schema.size() == number + 2 || schema.size() == number + 3)
         && schema.starts_with(std::string{database} + "__")
         && schema.find_first_not_of("0123456789", number) == schema.npos;
}

std::string trial_schema(std::string_view database) {
  return fmt::format("{}__try", database);
}

std::uint32_t slot_of_key(std::string_view key, std::uint32_t slots) {
  const auto* bytes = static_cast<const Bytef*>(static_cast<const void*>(key.data()));
  return static_cast<std::uint32_t>(::crc32_z(0, bytes, key.size()) % slots);
}

std::string quoted_name(std::string_view name) {
  auto result = std::string{'`'};
  for (const auto x : name)
    result.append(x == '`' ? 2 : 1, x);
  return result + '`';
}

slot_text::slot_text(std::string text, std::string_view schema, const sql::syntax& syntax)
    : text_{std::move(text)}, name_bytes_{schema.size()} {
  auto words = lexer{text_, syntax};
  auto before = lexeme{};
  for (auto x = words.next(); x.what != lexeme::kind::end; x = words.next()) {
    if (x.is(".") && before.what == lexeme::kind::quoted && before.inner == schema)
      names_.push_back(static_cast<std::size_t>(before.inner.data() - text_.data()));
    before = x;
  }
}

std::string slot_text::in(std::string_view schema) const {
  auto result = std::string{};
  auto done = std::size_t{0};
  for (const auto at : names_) {
    result.append(text_, done, at - done).append(schema);
    done = at + name_bytes_;
  }
  return result.append(text_, done);
}

} // namespace troupe::sql
