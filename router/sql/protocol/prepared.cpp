#include "router/sql/protocol/prepared.hpp"

#include "router/sql/protocol/command.hpp"
#include "router/sql/protocol/packet.hpp"

namespace troupe::router {

namespace {

constexpr std::size_t number_at = 1;
constexpr std::size_t flags_at = 5;
constexpr std::size_t nulls_at = 10; // After flags and a count of 4 bytes.

} // namespace

std::uint32_t sql_statement_number(std::string_view payload) {
  auto in = sql_reader{payload};
  in.integer(number_at);
  return static_cast<std::uint32_t>(in.integer(4));
}

bool wants_sql_cursor(std::string_view payload) {
  return payload.size() > flags_at && payload[flags_at] != '\0';
}

std::string sql_payload_there(
  std::string_view payload, sql_prepared& statement, sql_prepared_there& there) {
  auto number = std::string{};
  put_sql_integer(number, there.number, 4);
  auto result = std::string{payload};
  result.replace(number_at, number.size(), number);
  const auto is_execution
    = static_cast<sql_command>(payload.front()) == sql_command::execute;
  const auto types_at = nulls_at + (std::size_t{statement.parameter_count} + 7) / 8;
  if (!is_execution || statement.parameter_count == 0 || payload.size() <= types_at)
    return result;
  const auto type_bytes = std::size_t{2} * statement.parameter_count;
  if (payload[types_at] != '\0')
    statement.types = payload.substr(types_at + 1, type_bytes);
  else if (!there.knows_types)
    result.replace(types_at, 1, '\x01' + statement.types);
  there.knows_types = true;
  return result;
}

} // namespace troupe::router
