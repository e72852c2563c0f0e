#include "router/sql/relay/binary_row.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/packet.hpp"

#include <algorithm>
#include <bit>
#include <system_error>

namespace troupe::sql {

namespace {

// The map of NULLs begins with two unused bits.
constexpr std::size_t first_null_bit = 2;

template <class Number>
bool read_whole_number(std::string_view text, Number& to) {
  const auto number = parse_number<Number>(text);
  to = number.value_or(to);
  return number.has_value();
}

bool put_binary_integer(std::string& to, std::string_view text, std::size_t bytes) {
  const auto is_negative = text.starts_with('-');
  auto value = std::uint64_t{0};
  if (!read_whole_number(text.substr(is_negative ? 1 : 0), value))
    return false;
  append_little_endian(to, is_negative ? 0 - value : value, bytes);
  return bytes == 8 || value >> 8 * bytes == 0;
}

template <class Real, class Bits>
bool put_binary_real(std::string& to, std::string_view text) {
  auto value = Real{};
  if (!read_whole_number(text, value))
    return false;
  append_little_endian(to, std::bit_cast<Bits>(value), sizeof(Bits));
  return true;
}

/// Reads the numbers of a date or a time.
class time_fields {
public:
  explicit time_fields(std::string_view text) : rest_{text} {}

  /// The next number, and the separator behind it. 0 at the end of the text.
  std::uint32_t next() {
    if (rest_.empty())
      return 0;
    const auto digits = rest_.substr(0, rest_.find_first_of("- :."));
    auto result = std::uint32_t{0};
    is_valid_ = read_whole_number(digits, result) && is_valid_;
    rest_.remove_prefix(std::min(digits.size() + 1, rest_.size()));
    return result;
  }

  std::uint32_t microseconds() {
    const auto digits = rest_.size();
    auto result = next();
    for (auto i = digits; i < 6; ++i)
      result *= 10;
    is_valid_ = is_valid_ && digits <= 6;
    return result;
  }

  [[nodiscard]] bool is_valid() const { return is_valid_; }

private:
  std::string_view rest_;
  bool is_valid_ = true;
};

/// Servers leave out the parts at the end that are zero.
bool put_binary_date(std::string& to, std::string_view text) {
  auto in = time_fields{text};
  const auto year = in.next();
  const auto month = in.next();
  const auto day = in.next();
  const auto hour = in.next();
  const auto minute = in.next();
  const auto second = in.next();
  const auto micro = in.microseconds();
  const auto bytes = micro != 0                      ? 11U
                     : (hour | minute | second) != 0 ? 7U
                     : (year | month | day) != 0     ? 4U
                                                     : 0U;
  const auto end = to.size() + 1 + bytes;
  append_little_endian(to, bytes, 1);
  append_little_endian(to, year, 2);
  for (const auto x : {month, day, hour, minute, second})
    append_little_endian(to, x, 1);
  append_little_endian(to, micro, 4);
  to.resize(end);
  return in.is_valid();
}

bool put_binary_time(std::string& to, std::string_view text) {
  const auto is_negative = text.starts_with('-');
  auto in = time_fields{text.substr(is_negative ? 1 : 0)};
  const auto hours = in.next();
  const auto minute = in.next();
  const auto second = in.next();
  const auto micro = in.microseconds();
  const auto bytes = micro != 0 ? 12U : (hours | minute | second) != 0 ? 8U : 0U;
  const auto end = to.size() + 1 + bytes;
  append_little_endian(to, bytes, 1);
  append_little_endian(to, is_negative ? 1 : 0, 1);
  append_little_endian(to, hours / 24, 4);
  for (const auto x : {hours % 24, minute, second})
    append_little_endian(to, x, 1);
  append_little_endian(to, micro, 4);
  to.resize(end);
  return in.is_valid();
}

bool put_binary_value(std::string& to, std::string_view text, wire_type type) {
  if (const auto bytes = integer_bytes(type); bytes > 0)
    return put_binary_integer(to, text, bytes);
  switch (type) {
    case wire_type::float32:
      return put_binary_real<float, std::uint32_t>(to, text);
    case wire_type::float64:
      return put_binary_real<double, std::uint64_t>(to, text);
    case wire_type::date:
    case wire_type::datetime:
    case wire_type::timestamp:
      return put_binary_date(to, text);
    case wire_type::time:
      return put_binary_time(to, text);
    case wire_type::null:
      return false;
    default:
      put_text(to, text);
      return true;
  }
}

} // namespace

std::size_t integer_bytes(wire_type x) {
  switch (x) {
    case wire_type::int8:
      return 1;
    case wire_type::int16:
    case wire_type::year:
      return 2;
    case wire_type::int24:
    case wire_type::int32:
      return 4;
    case wire_type::int64:
      return 8;
    default:
      return 0;
  }
}

bool put_binary_row(
  std::string& to, std::string_view text_row, std::span<const wire_type> types) {
  const auto nulls_at = to.size() + 1;
  to.append(1 + (first_null_bit + types.size() + 7) / 8, '\0');
  auto in = reader{text_row};
  auto bit = first_null_bit;
  for (const auto type : types) {
    if (const auto value = in.text(); !value)
      to[nulls_at + bit / 8] = static_cast<char>(to[nulls_at + bit / 8] | 1 << bit % 8);
    else if (in.failed() || !put_binary_value(to, *value, type))
      return false;
    ++bit;
  }
  return in.rest().empty();
}

} // namespace troupe::sql
