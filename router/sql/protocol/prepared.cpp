#include "router/sql/protocol/prepared.hpp"

#include "actors/base/bytes.hpp"
#include "router/sql/protocol/packet.hpp"

#include <array>

namespace troupe::sql {

namespace {

constexpr std::size_t number_at = 1;
constexpr std::size_t flags_at = 5;
constexpr std::size_t nulls_at = 10; // After flags and a count of 4 bytes.

// The same in COM_STMT_BULK_EXECUTE, whose flags have 2 bytes.
constexpr std::size_t bulk_types_at = 7;
constexpr auto bulk_has_types = '\x80';

std::size_t types_flag_at(const prepared& x) {
  return nulls_at + (std::size_t{x.parameter_count} + 7) / 8;
}

/// 0: a value of this type begins with its length.
std::size_t bytes_of_type(unsigned char type) {
  constexpr auto sizes
    = std::array<std::size_t, 14>{0, 1, 2, 4, 4, 8, 0, 0, 8, 4, 0, 0, 0, 2};
  return type < sizes.size() ? sizes[type] : 0;
}

std::size_t memory_of(const prepared& x) {
  constexpr std::size_t fixed_bytes = 1'024; // With its settings.
  auto result = fixed_bytes + x.text.size() + std::size_t{2} * x.parameter_count;
  for (const auto& each : x.what.tables)
    result += sizeof(each) + each.database.size() + each.name.size();
  return result;
}

} // namespace

void prepared_registry::put(std::uint32_t number, prepared x) {
  bytes_ += memory_of(all_[number] = std::move(x));
}

void prepared_registry::erase(std::uint32_t number) {
  if (const auto closed = all_.extract(number))
    bytes_ -= memory_of(closed.mapped());
}

std::uint32_t statement_number(std::string_view payload) {
  auto in = reader{payload};
  in.integer(number_at);
  return static_cast<std::uint32_t>(in.integer(4));
}

bool wants_cursor(std::string_view payload) {
  return payload.size() > flags_at && payload[flags_at] != '\0';
}

std::vector<std::string>
text_parameters(std::string_view payload, const prepared& statement) {
  constexpr auto null_type = 6;
  constexpr auto first_text_type = 0xf9;
  auto result = std::vector<std::string>{};
  auto in = reader{payload};
  const auto head = in.bytes(types_flag_at(statement));
  if (in.integer(1) != 0)
    in.bytes(statement.types.size());
  for (std::size_t i = 0; 2 * i < statement.types.size() && !in.failed(); ++i) {
    const auto type = static_cast<unsigned char>(statement.types[2 * i]);
    auto& literal = result.emplace_back();
    if (type == null_type || (head[nulls_at + i / 8] >> i % 8 & 1) != 0)
      continue;
    if (const auto size = bytes_of_type(type); size > 0)
      in.bytes(size);
    else if (const auto text = in.text(); text && type >= first_text_type && !in.failed())
      literal = utf8_literal(*text);
  }
  return result;
}

std::string
payload_for_server(std::string_view payload, prepared& statement, prepared_there& there) {
  auto number = std::string{};
  append_little_endian(number, there.number, 4);
  auto result = std::string{payload};
  if (payload.size() < flags_at) // The server refuses it.
    return result;
  result.replace(number_at, number.size(), number);
  const auto command = static_cast<sql::command>(payload.front());
  const auto is_bulk = command == sql::command::execute_bulk;
  const auto flag_at = is_bulk ? flags_at : types_flag_at(statement);
  const auto types_at = is_bulk ? bulk_types_at : flag_at + 1;
  if (
    (!is_bulk && command != sql::command::execute) || statement.parameter_count == 0
    || payload.size() < types_at)
    return result;
  const auto flag = is_bulk ? bulk_has_types : '\x01';
  if ((payload[flag_at] & flag) != 0) {
    statement.types
      = payload.substr(types_at, std::size_t{2} * statement.parameter_count);
  } else if (there.types != statement.types) {
    result[flag_at] = static_cast<char>(result[flag_at] | flag);
    result.insert(types_at, statement.types);
  }
  there.types = statement.types;
  return result;
}

} // namespace troupe::sql
