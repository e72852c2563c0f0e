#include "router/sql/relay/literals.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <chrono>
#include <cmath>
#include <iterator>
#include <system_error>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using literal_outcome = std::optional<literal_fault>;

constexpr auto decimal_digits_max = 65;
constexpr auto time_hours_max = std::uint64_t{838};

bool has_only_digits(std::string_view text) {
  return text.find_first_not_of("0123456789") == text.npos;
}

bool is_blob_type(wire_type x) {
  return (x >= wire_type::tiny_blob && x <= wire_type::blob) || x == wire_type::vector;
}

bool is_real_type(wire_type x) {
  return x == wire_type::float32 || x == wire_type::float64;
}

bool is_decimal_type(wire_type x) {
  return x == wire_type::decimal || x == wire_type::old_decimal;
}

void put_integer_literal(std::string& to, const parameter_value& x) {
  const auto value = reader{x.bytes}.integer(x.bytes.size());
  const auto unused = 64 - 8 * x.bytes.size();
  if (x.is_unsigned)
    to += fmt::format_int{value}.c_str();
  else
    to += fmt::format_int{static_cast<std::int64_t>(value << unused) >> unused}.c_str();
}

double real_of(const parameter_value& x) {
  const auto bits = reader{x.bytes}.integer(x.bytes.size());
  return x.type == wire_type::float64
           ? std::bit_cast<double>(bits)
           : static_cast<double>(std::bit_cast<float>(static_cast<std::uint32_t>(bits)));
}

/// Without an exponent, a server would read a decimal.
literal_outcome put_real_literal(std::string& to, double value) {
  if (!std::isfinite(value))
    return literal_fault::inexpressible;
  auto text = std::array<char, 32>{};
  const auto written = std::to_chars(
    text.data(), text.data() + text.size(), value, std::chars_format::scientific);
  to.append(text.data(), written.ptr);
  return std::nullopt;
}

/// With an exponent, a server would read a double. So the point is moved.
literal_outcome put_decimal_literal(std::string& to, std::string_view text) {
  if (text.starts_with('-'))
    to += '-';
  if (text.starts_with('-') || text.starts_with('+'))
    text.remove_prefix(1);
  auto exponent = std::int16_t{0};
  if (const auto at = text.find_first_of("eE"); at != text.npos) {
    const auto power = text.substr(at + (text.substr(at + 1).starts_with('+') ? 2 : 1));
    const auto parsed = parse_number<std::int16_t>(power);
    if (!parsed)
      return literal_fault::inexpressible;
    exponent = *parsed;
    text = text.substr(0, at);
  }
  const auto whole = text.substr(0, text.find('.'));
  auto digits
    = std::string{whole}.append(text.substr(std::min(whole.size() + 1, text.size())));
  const auto point = std::ssize(whole) + exponent;
  const auto before = std::max<std::ptrdiff_t>(point, 0);
  const auto behind = std::max<std::ptrdiff_t>(std::ssize(digits) - point, 0);
  if (
    digits.empty() || !has_only_digits(digits)
    || before + behind > decimal_digits_max + 1)
    return literal_fault::inexpressible;
  digits.insert(0, static_cast<std::size_t>(before - point), '0');
  digits.resize(static_cast<std::size_t>(before + behind), '0');
  if (behind > 0)
    digits.insert(static_cast<std::size_t>(before), before == 0 ? "0." : ".");
  to += digits;
  return std::nullopt;
}

/// A quote is never the second byte of a character, but a backslash may be.
void put_text_literal(std::string& to, std::string_view text, const sql::syntax& syntax) {
  to += '\'';
  auto done = std::size_t{0};
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\'' || (text[i] == '\\' && syntax.has_escapes)) {
      to += text.substr(done, i + 1 - done);
      done = i;
    } else if (syntax.charset != sql::syntax::pairs::none) {
      i += sql_character_bytes(text.substr(i), syntax.charset) - 1;
    }
  }
  to += text.substr(done);
  to += '\'';
}

void put_blob_literal(std::string& to, std::string_view bytes) {
  to.append("_binary X'").append(to_hex(bytes)).append("'");
}

struct time_of_day {
  std::uint64_t hour = 0;
  std::uint64_t minute = 0;
  std::uint64_t second = 0;
  std::uint64_t micro = 0;

  [[nodiscard]] bool is_valid() const {
    return minute < 60 && second < 60 && micro < 1'000'000;
  }
};

/// Parts at the end may be missing. They are zero.
time_of_day take_time_of_day(reader& in) {
  return {in.integer(1), in.integer(1), in.integer(1), in.integer(4)};
}

void put_time_of_day(std::string& to, const time_of_day& x) {
  fmt::format_to(std::back_inserter(to), "{:02}:{:02}:{:02}", x.hour, x.minute, x.second);
  if (x.micro != 0)
    fmt::format_to(std::back_inserter(to), ".{:06}", x.micro);
}

/// A date that the calendar lacks becomes a text, because DATE'0000-00-00' is an error in
/// modes that accept such a parameter.
literal_outcome put_date_literal(std::string& to, std::string_view bytes, bool has_time) {
  auto in = reader{bytes};
  const auto year = static_cast<int>(in.integer(2));
  const auto month = static_cast<unsigned>(in.integer(1));
  const auto day = static_cast<unsigned>(in.integer(1));
  const auto clock = has_time ? take_time_of_day(in) : time_of_day{};
  if (year > 9999 || month > 12 || day > 31 || clock.hour > 23 || !clock.is_valid())
    return literal_fault::inexpressible;
  const auto date
    = std::chrono::year{year} / std::chrono::month{month} / std::chrono::day{day};
  if (year > 0 && date.ok())
    to += has_time ? "TIMESTAMP" : "DATE";
  fmt::format_to(std::back_inserter(to), "'{:04}-{:02}-{:02}", year, month, day);
  if (has_time)
    put_time_of_day(to += ' ', clock);
  to += '\'';
  return std::nullopt;
}

literal_outcome put_time_literal(std::string& to, std::string_view bytes) {
  auto in = reader{bytes};
  const auto is_negative = in.integer(1) != 0;
  const auto days = in.integer(4);
  auto clock = take_time_of_day(in);
  clock.hour += 24 * days;
  if (clock.hour > time_hours_max || !clock.is_valid())
    return literal_fault::inexpressible;
  to += is_negative ? "TIME'-" : "TIME'";
  put_time_of_day(to, clock);
  to += '\'';
  return std::nullopt;
}

} // namespace

bool is_sql_string_type(wire_type x) {
  return x >= wire_type::enumeration || x == wire_type::varchar || x == wire_type::bit
         || x == wire_type::json || x == wire_type::vector;
}

std::string_view take_sql_parameter(reader& in, wire_type type) {
  if (const auto bytes = integer_bytes(type); bytes > 0)
    return in.bytes(bytes);
  if (is_real_type(type))
    return in.bytes(type == wire_type::float32 ? 4 : 8);
  return type == wire_type::null ? std::string_view{}
                                 : in.text().value_or(std::string_view{});
}

literal_outcome
put_sql_parameter(std::string& to, const parameter_value& x, const sql::syntax& syntax) {
  if (is_real_type(x.type))
    return put_real_literal(to, real_of(x));
  if (is_decimal_type(x.type))
    return put_decimal_literal(to, x.bytes);
  if (x.type == wire_type::time)
    return put_time_literal(to, x.bytes);
  if (x.type == wire_type::date)
    return put_date_literal(to, x.bytes, false);
  if (x.type == wire_type::datetime || x.type == wire_type::timestamp)
    return put_date_literal(to, x.bytes, true);
  if (x.type == wire_type::null)
    to += "NULL";
  else if (integer_bytes(x.type) > 0)
    put_integer_literal(to, x);
  else if (is_blob_type(x.type))
    put_blob_literal(to, x.bytes);
  else if (is_sql_string_type(x.type))
    put_text_literal(to, x.bytes, syntax);
  else
    return literal_fault::malformed;
  return std::nullopt;
}

literal_outcome put_sql_row_count(std::string& to, const parameter_value& x) {
  constexpr std::size_t digits_max = 20;
  auto digits = std::string{};
  if (integer_bytes(x.type) > 0)
    put_integer_literal(digits, x);
  else if (is_real_type(x.type))
    digits = fmt::format("{}", real_of(x));
  else if (is_decimal_type(x.type) || is_sql_string_type(x.type))
    digits = x.bytes.substr(0, digits_max + 1);
  if (digits.empty() || digits.size() > digits_max || !has_only_digits(digits))
    return literal_fault::inexpressible;
  to += digits;
  return std::nullopt;
}

} // namespace troupe::sql
