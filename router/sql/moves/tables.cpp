#include "router/sql/moves/tables.hpp"

#include "actors/base/text.hpp"
#include "router/sql/keeper/channel.hpp"
#include "router/sql/protocol/packet.hpp"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

bool has_type(const moved_column& x, std::initializer_list<std::string_view> ends) {
  return std::ranges::any_of(ends, [&x](auto end) { return x.type.ends_with(end); });
}

/// The labels of these may be ambiguous.
bool is_copied_as_number(const moved_column& x) {
  return has_type(x, {"enum", "set", "bit"});
}

bool is_geometry(const moved_column& x) {
  return has_type(x, {"geometry", "point", "linestring", "polygon", "collection"});
}

/// Others would take a binary literal for their inner form, as INET6 does, or refuse it.
bool is_copied_as_bytes(const moved_column& x) {
  return is_geometry(x) || has_type(x, {"char", "text", "binary", "blob", "vector"});
}

/// A FLOAT is shown with six digits, and as a DOUBLE with all.
std::string exact_value(const moved_column& x) {
  return quoted_name(x.name) + (has_type(x, {"float", "double"}) ? " * 1e0" : "");
}

} // namespace

std::vector<moved_table> read_moved_tables(server_link& link, const std::string& schema) {
  const auto condition = name_equals("table_schema", schema);
  auto tables = std::map<std::string, moved_table>{};
  for (const auto& x : link.run(
         "SELECT table_name, table_type FROM information_schema.tables WHERE " + condition
         + " AND table_type <> 'VIEW'"))
    tables[x.at(0)] = {x.at(0), x.at(1) == "SEQUENCE"};
  for (const auto& x : link.run(
         "SELECT table_name, column_name, data_type, collation_name, extra FROM "
         "information_schema.columns WHERE "
           + condition + " ORDER BY ordinal_position",
         long_deadline)) {
    const auto is_virtual = has_substring(x.at(4), "VIRTUAL GENERATED");
    const auto is_stored = has_substring(x.at(4), "STORED GENERATED");
    if (const auto table = tables.find(x.at(0)); table != tables.end())
      table->second.columns.push_back(
        {x.at(1), x.at(2), x.at(3), is_virtual || is_stored, is_virtual});
  }
  auto result = std::vector<moved_table>{};
  for (const auto is_sequence : {true, false})
    for (const auto& x : tables)
      if (x.second.is_sequence == is_sequence)
        result.push_back(x.second);
  return result;
}

std::string copy_query(const moved_table& x, std::string_view from) {
  auto values = std::vector<std::string>{};
  for (const auto& column : x.columns)
    if (!column.is_generated)
      values.push_back(
        is_copied_as_number(column)
          ? fmt::format("CAST({} AS UNSIGNED)", quoted_name(column.name))
          : exact_value(column));
  if (values.empty())
    values.emplace_back("1");
  return fmt::format("SELECT {} FROM {}", fmt::join(values, ", "), from);
}

/// A virtual column may depend on the time. No value is concatenated itself, because that
/// gives NULL beyond `max_allowed_packet`.
std::string checksum_query(const moved_table& x, std::string_view from) {
  auto hashes = std::string{"''"};
  for (const auto& column : x.columns)
    if (!column.is_virtual)
      hashes += fmt::format(", IFNULL(CRC32({}), -1)", exact_value(column));
  return fmt::format(
    "SELECT COUNT(*), SUM(CAST(CONV(LEFT(SHA2(CONCAT_WS(',', {}), 256), 15), 16, 10) "
    "AS UNSIGNED)) FROM {}",
    hashes, from);
}

insert_builder::insert_builder(const moved_table& x, std::string_view into) {
  auto names = std::vector<std::string>{};
  for (const auto& column : x.columns) {
    if (column.is_generated)
      continue;
    names.push_back(quoted_name(column.name));
    openings_.emplace_back(
      is_copied_as_number(column)  ? ""
      : is_copied_as_bytes(column) ? "_binary'"
                                   : "'");
  }
  head_ = fmt::format("INSERT INTO {} ({}) VALUES ", into, fmt::join(names, ", "));
}

bool insert_builder::add(std::string_view row) {
  auto in = reader{row};
  text_ += text_.empty() ? std::string_view{head_} : ",";
  text_ += '(';
  for (const auto& opening : openings_) {
    if (&opening != openings_.data())
      text_ += ',';
    const auto value = in.text();
    if (!value) {
      text_ += "NULL";
    } else if (opening.empty()) {
      text_ += std::to_string(count_in(*value));
    } else {
      text_ += opening;
      for (const auto x : *value) {
        if (x == '\'' || x == '\\')
          text_ += '\\';
        text_ += x;
      }
      text_ += '\'';
    }
  }
  text_ += ')';
  return !in.failed();
}

std::string insert_builder::take() { return std::exchange(text_, {}); }

} // namespace troupe::sql
