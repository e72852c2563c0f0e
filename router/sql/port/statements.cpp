#include "router/sql/port/statements.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::sql {

namespace {

// The text with its values has to fit into one packet.
constexpr std::size_t values_bytes_max = std::size_t{15} << 20;

// Where the data begins in COM_STMT_SEND_LONG_DATA, behind the number of the parameter.
constexpr std::size_t long_data_at = 7;

std::size_t long_bytes_of(const parameter_state& x) {
  auto result = std::size_t{0};
  for (const auto& each : x.long_data)
    result += each.second.size();
  return result;
}

} // namespace

prepared_statements::entry* prepared_statements::find(std::uint32_t number) {
  return find_or_null(all_, number);
}

void prepared_statements::close(std::uint32_t number) {
  if (const auto closed = all_.extract(number))
    reset(closed.mapped());
}

void prepared_statements::reset(entry& x) {
  long_data_bytes_ -= long_bytes_of(x.parameters);
  x.parameters.long_data.clear();
  x.has_sent_data = x.has_lost_data = false;
}

void prepared_statements::keep_long_data(
  entry& x, std::string_view payload, std::size_t size) {
  if (size < long_data_at || long_data_bytes_ + size > values_bytes_max)
    x.has_lost_data = true;
  if (x.has_lost_data || size > payload.size())
    return;
  auto in = reader{payload.substr(long_data_at - 2)};
  const auto parameter = static_cast<std::uint16_t>(in.integer(2));
  if (parameter < x.parameters.count) {
    x.parameters.long_data[parameter] += in.rest();
    long_data_bytes_ += in.rest().size();
  }
}

std::variant<sql_error, std::vector<std::string>> prepared_statements::bind(
  entry& x, const prepared& statement, std::string_view payload,
  const sql::syntax& syntax) {
  const auto& former = statement.syntax;
  if (x.parameters.types.empty())
    x.parameters.types = statement.types;
  long_data_bytes_ -= long_bytes_of(x.parameters);
  auto result
    = with_parameters(statement.text, former, payload, x.parameters, values_bytes_max);
  x.parameters.long_data.clear();
  if (std::exchange(x.has_lost_data, false))
    return too_many_values();
  // The session would end a literal elsewhere, and read the rest of the value as code.
  if (
    syntax.has_escapes != former.has_escapes || syntax.charset != former.charset
    || syntax.has_ansi_quotes != former.has_ansi_quotes)
    return sql_refusal(
      "The character set or sql_mode has changed since the statement was prepared",
      "Prepare it again");
  return result;
}

std::optional<sql_error> bulk_write::add(sql::plan row, std::optional<std::uint64_t> id) {
  using kind = sql::plan::kind;
  if (row.what == kind::refused)
    return row.why;
  if (
    !row.writes || !row.only_schema.empty() || row.needs_one_slot
    || (row.what != kind::one && row.what != kind::write && row.what != kind::copies))
    return sql_refusal(
      "This statement on a sharded table cannot be executed in bulk",
      "Execute it for each row");
  for (const auto& piece : row.pieces)
    bytes += sizeof(piece) + piece.text.size();
  if (bytes > pieces_bytes_max)
    return pieces_too_long();
  if (row.id_count > 0 && !first_id)
    first_id = id;
  if (row_count++ == 0)
    plan = std::move(row);
  else
    std::ranges::move(row.pieces, std::back_inserter(plan.pieces));
  plan.what = plan.what == kind::copies ? kind::copies : kind::write;
  plan.id_count = first_id ? 1 : 0;
  return std::nullopt;
}

sql_error too_many_values() {
  return sql_refusal(
    "The values of a statement on a sharded table are limited to 15 MiB",
    "Send fewer or shorter ones");
}

} // namespace troupe::sql
