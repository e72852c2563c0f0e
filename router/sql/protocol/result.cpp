#include "router/sql/protocol/result.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/containers.hpp"

#include <cstddef>
#include <utility>

namespace troupe::sql {

namespace {

// What follows the names in a definition.
constexpr std::size_t fixed_column_bytes = 12;

/// Removes the packets of the next payload. None if they are incomplete.
std::optional<std::string> take_result_payload(std::string_view& rest) {
  auto result = std::string{};
  for (;;) {
    if (rest.size() < sql_header_bytes)
      return std::nullopt;
    const auto size = payload_bytes(rest);
    if (rest.size() < sql_header_bytes + size)
      return std::nullopt;
    result.append(rest.substr(sql_header_bytes, size));
    rest.remove_prefix(sql_header_bytes + size);
    if (size == sql_payload_max)
      continue;
    // MariaDB reports the progress of ALTER TABLE as errors with the code 65535.
    if (!result.starts_with("\xff\xff\xff"))
      return result;
    result.clear();
  }
}

bool ends_rows(std::string_view payload) {
  return payload.starts_with('\xfe') && payload.size() <= eof_bytes_max;
}

std::optional<query_result> read_ok_result(std::string_view payload) {
  auto in = reader{payload.substr(1)};
  auto result = query_result{};
  result.affected = in.length().value_or(0);
  result.insert_id = in.length().value_or(0);
  result.status = static_cast<std::uint16_t>(in.integer(2));
  result.warnings = static_cast<std::uint16_t>(in.integer(2));
  if (!in.rest().empty())
    result.info = in.text().value_or(std::string_view{});
  return in.failed() ? std::nullopt : std::optional{std::move(result)};
}

std::optional<sql_values> read_result_row(std::string_view payload, std::size_t count) {
  auto in = reader{payload};
  auto result = sql_values(count);
  for (auto& x : result)
    if (const auto value = in.text())
      x = std::string{*value};
  return in.failed() ? std::nullopt : std::optional{std::move(result)};
}

std::string ok_payload_of(const query_result& x) {
  auto result = std::string(1, '\0');
  put_length(result, x.affected);
  put_length(result, x.insert_id);
  append_little_endian(result, x.status, 2);
  append_little_endian(result, x.warnings, 2);
  if (!x.info.empty())
    put_text(result, x.info);
  return result;
}

} // namespace

std::optional<column_definition> read_column(std::string_view payload) {
  auto in = reader{payload};
  auto result = column_definition{};
  static_cast<void>(in.text()); // Always "def".
  for (auto* x :
       {&result.schema, &result.table, &result.own_table, &result.name, &result.own_name})
    *x = in.text().value_or(std::string_view{});
  if (in.rest().size() > 1 + fixed_column_bytes)
    result.extended = in.text().value_or(std::string_view{});
  static_cast<void>(in.length());
  result.collation = static_cast<std::uint16_t>(in.integer(2));
  result.length = static_cast<std::uint32_t>(in.integer(4));
  result.type = static_cast<std::uint8_t>(in.integer(1));
  result.flags = static_cast<std::uint16_t>(in.integer(2));
  result.decimals = static_cast<std::uint8_t>(in.integer(1));
  return in.failed() ? std::nullopt : std::optional{std::move(result)};
}

std::string column_payload(const column_definition& x) {
  auto result = std::string{};
  put_text(result, "def");
  for (const auto* each : {&x.schema, &x.table, &x.own_table, &x.name, &x.own_name})
    put_text(result, *each);
  if (x.extended)
    put_text(result, *x.extended);
  put_length(result, fixed_column_bytes);
  append_little_endian(result, x.collation, 2);
  append_little_endian(result, x.length, 4);
  append_little_endian(result, x.type, 1);
  append_little_endian(result, x.flags, 2);
  append_little_endian(result, x.decimals, 1);
  append_little_endian(result, 0, 2);
  return result;
}

std::optional<query_result> read_sql_result(std::string_view answer) {
  auto payload = take_result_payload(answer);
  if (!payload || payload->empty())
    return std::nullopt;
  if (payload->front() == '\0')
    return read_ok_result(*payload);
  if (payload->front() == '\xff')
    return query_result{.failure = read_sql_error(*payload)};
  auto result = query_result{};
  while ((payload = take_result_payload(answer)) && !ends_rows(*payload)) {
    auto column = read_column(*payload);
    if (!column)
      return std::nullopt;
    result.columns.push_back(std::move(*column));
  }
  while ((payload = take_result_payload(answer)) && !ends_rows(*payload)) {
    if (payload->starts_with('\xff'))
      return query_result{.failure = read_sql_error(*payload)};
    auto row = read_result_row(*payload, result.columns.size());
    if (!row)
      return std::nullopt;
    result.rows.push_back(std::move(*row));
  }
  if (!payload || result.columns.empty())
    return std::nullopt;
  auto in = reader{std::string_view{*payload}.substr(1)};
  result.warnings = static_cast<std::uint16_t>(in.integer(2));
  result.status = static_cast<std::uint16_t>(in.integer(2));
  return result;
}

std::string print_result(const query_result& x) {
  if (x.failure)
    return error_packet(1, *x.failure);
  if (x.columns.empty())
    return sql_packet(1, ok_payload_of(x));
  auto result = std::string{};
  auto number = std::uint8_t{1};
  const auto add = [&result, &number](std::string_view payload) {
    result += sql_packet(number, payload);
    number = static_cast<std::uint8_t>(number + 1 + payload.size() / sql_payload_max);
  };
  auto payload = std::string{};
  put_length(payload, x.columns.size());
  add(payload);
  for (const auto& column : x.columns)
    add(column_payload(column));
  auto end = std::string{'\xfe'};
  append_little_endian(end, x.warnings, 2);
  append_little_endian(end, x.status, 2);
  add(end);
  for (const auto& row : x.rows) {
    payload.clear();
    for (const auto& value : row)
      if (value)
        put_text(payload, *value);
      else
        payload += '\xfb';
    add(payload);
  }
  add(end);
  return result;
}

// -- rows by column name

std::optional<std::vector<sql_row>> read_sql_rows(std::string_view answer) {
  auto all = read_sql_result(answer);
  if (!all || all->failure)
    return std::nullopt;
  auto result = std::vector<sql_row>{};
  for (auto& values : all->rows) {
    auto& row = result.emplace_back();
    for (std::size_t i = 0; i < values.size(); ++i)
      if (values[i])
        row.emplace(all->columns[i].name, std::move(*values[i]));
  }
  return result;
}

std::string filter_rows(std::string_view answer, std::string_view value) {
  auto all = read_sql_result(answer);
  if (!all)
    return std::string{answer};
  std::erase_if(all->rows, [value](const sql_values& x) { return x.front() != value; });
  return print_result(*all);
}

std::string value_of(const sql_row& row, std::string_view column) {
  return find_or(row, column);
}

} // namespace troupe::sql
