#include "router/sql/protocol/table.hpp"

#include "router/sql/protocol/packet.hpp"

#include <cstddef>

namespace troupe::router {

namespace {

// Catalog, database, table and its real name stand before the name of a column.
constexpr auto texts_before_name = 4;

std::string_view take_packet(std::string_view& answer) {
  if (answer.size() < sql_header_bytes)
    return {};
  const auto result
    = answer.substr(sql_header_bytes).substr(0, sql_payload_bytes(answer));
  answer.remove_prefix(sql_header_bytes + result.size());
  return result;
}

bool is_eof(std::string_view payload) {
  return payload.starts_with('\xfe') && payload.size() <= sql_eof_bytes_max;
}

std::string name_in(std::string_view definition) {
  auto in = sql_reader{definition};
  for (auto i = 0; i < texts_before_name; ++i)
    in.text();
  return std::string{in.text().value_or(std::string_view{})};
}

sql_row read_row(std::string_view payload, const std::vector<std::string>& names) {
  auto in = sql_reader{payload};
  auto result = sql_row{};
  for (const auto& name : names)
    if (const auto text = in.text())
      result.emplace(name, *text);
  return result;
}

} // namespace

std::optional<std::vector<sql_row>> read_sql_rows(std::string_view answer) {
  auto result = std::vector<sql_row>{};
  const auto first = take_packet(answer);
  if (first.empty() || first.front() == '\xff')
    return std::nullopt;
  if (first.front() == '\0')
    return result;
  auto names = std::vector<std::string>{};
  auto next = take_packet(answer);
  for (; !next.empty() && !is_eof(next); next = take_packet(answer))
    names.push_back(name_in(next));
  for (next = take_packet(answer); !next.empty() && !is_eof(next);
       next = take_packet(answer))
    result.push_back(read_row(next, names));
  return next.empty() ? std::nullopt : std::optional{std::move(result)};
}

std::string filter_sql_rows(std::string_view answer, std::string_view value) {
  auto result = std::string{};
  auto number = std::uint8_t{0};
  auto is_row = false;
  for (auto next = take_packet(answer); !next.empty(); next = take_packet(answer)) {
    if (!is_row || is_eof(next) || sql_reader{next}.text() == value)
      result += sql_packet(++number, next);
    is_row = is_row || is_eof(next);
  }
  return result;
}

std::string value_of(const sql_row& row, std::string_view column) {
  const auto found = row.find(column);
  return found == row.end() ? std::string{} : found->second;
}

} // namespace troupe::router
