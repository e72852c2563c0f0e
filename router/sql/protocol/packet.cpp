#include "router/sql/protocol/packet.hpp"

#include <algorithm>

namespace troupe::sql {

namespace {

// First bytes of integers with variable length.
constexpr auto null_mark = std::uint64_t{0xfb};
constexpr auto two_bytes_mark = std::uint64_t{0xfc};
constexpr auto three_bytes_mark = std::uint64_t{0xfd};
constexpr auto eight_bytes_mark = std::uint64_t{0xfe};

constexpr std::size_t state_bytes = 5;

} // namespace

std::string_view reader::bytes(std::size_t count) {
  failed_ = failed_ || count > rest_.size();
  if (failed_)
    return {};
  const auto result = rest_.substr(0, count);
  rest_.remove_prefix(count);
  return result;
}

std::uint64_t reader::integer(std::size_t count) {
  return load_little_endian(bytes(count));
}

std::optional<std::uint64_t> reader::length() {
  switch (const auto first = integer(1)) {
    case null_mark:
      return std::nullopt;
    case two_bytes_mark:
      return integer(2);
    case three_bytes_mark:
      return integer(3);
    case eight_bytes_mark:
      return integer(8);
    default:
      return first;
  }
}

std::optional<std::string_view> reader::text() {
  const auto count = length();
  if (!count)
    return std::nullopt;
  return bytes(*count);
}

std::string_view reader::text_to_zero() {
  const auto end = rest_.find('\0');
  if (end == rest_.npos) {
    failed_ = true;
    return {};
  }
  const auto result = bytes(end);
  bytes(1);
  return result;
}

void put_length(std::string& to, std::uint64_t value) {
  if (value < null_mark)
    return append_little_endian(to, value, 1);
  const auto mark = value <= 0xffff      ? two_bytes_mark
                    : value <= 0xff'ffff ? three_bytes_mark
                                         : eight_bytes_mark;
  append_little_endian(to, mark, 1);
  append_little_endian(to, value, mark == eight_bytes_mark ? 8 : mark - null_mark + 1);
}

void put_text(std::string& to, std::string_view text) {
  put_length(to, text.size());
  to += text;
}

std::size_t payload_bytes(std::string_view header) { return reader{header}.integer(3); }

std::string sql_packet(std::uint8_t number, std::string_view payload) {
  auto result = std::string{};
  result.reserve(sql_header_bytes + payload.size());
  for (auto is_last = false; !is_last; ++number) {
    const auto count = std::min(payload.size(), sql_payload_max);
    append_little_endian(result, count, 3);
    append_little_endian(result, number, 1);
    result += payload.substr(0, count);
    payload.remove_prefix(count);
    is_last = count < sql_payload_max;
  }
  return result;
}

std::string error_packet(std::uint8_t number, const sql_error& x) {
  auto payload = std::string{'\xff'};
  append_little_endian(payload, x.code, 2);
  payload += '#' + x.state + x.text;
  return sql_packet(number, payload);
}

std::string refusal_packet(const sql_error& x) {
  auto payload = std::string{'\xff'};
  append_little_endian(payload, x.code, 2);
  return sql_packet(0, payload + x.text);
}

std::string
ok_packet(std::uint8_t number, std::uint16_t status, std::string_view changes) {
  auto payload = std::string(3, '\0'); // No rows changed, no id was generated.
  append_little_endian(payload, status, 2);
  append_little_endian(payload, 0, 2); // Warnings.
  if (!changes.empty()) {
    put_text(payload, {}); // A message.
    put_text(payload, changes);
  }
  return sql_packet(number, payload);
}

std::string eof_packet(std::uint8_t number, std::uint16_t status) {
  auto payload = std::string{'\xfe'};
  append_little_endian(payload, 0, 2); // Warnings.
  append_little_endian(payload, status, 2);
  return sql_packet(number, payload);
}

sql_error read_sql_error(std::string_view payload) {
  auto in = reader{payload};
  in.integer(1);
  auto result = sql_error{static_cast<std::uint16_t>(in.integer(2)), "HY000", {}};
  if (in.rest().starts_with('#')) { // Missing in errors before the login.
    in.bytes(1);
    result.state = in.bytes(state_bytes);
  }
  result.text = in.rest();
  return result;
}

} // namespace troupe::sql
