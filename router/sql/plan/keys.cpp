#include "router/sql/plan/keys.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string_view>
#include <utility>

namespace troupe::sql::planning {

namespace {

using column_kind = table_column::kind;

struct whole_number {
  std::uint64_t size = 0;
  bool is_negative = false;

  [[nodiscard]] std::string text() const {
    return is_negative && size > 0 ? "-" + std::to_string(size) : std::to_string(size);
  }
};

struct text_literal {
  std::string bytes;
  std::string_view charset{}; ///< Of its introducer.
  bool is_hex = false;
};

/// Drivers for JavaScript send each number as a DOUBLE. Below 2^53, only one integer equals it.
std::optional<std::uint64_t> double_value(std::string_view text) {
  const auto value = parse_number<double>(text);
  if (
    !value || text.find_first_of("eE") == text.npos || *value >= 0x1p53
    || *value != std::floor(*value))
    return std::nullopt;
  return static_cast<std::uint64_t>(*value);
}

bool is_insert_id(const token_list& words, range x) {
  return x.size() == 3 && words.is(x.first, "last_insert_id")
         && words.is(x.first + 1, "(");
}

/// @param may_have_point whether 7.0 counts, whose text is not "7".
std::optional<whole_number>
number_literal(const plan_input& in, range x, bool may_have_point) {
  const auto& words = in.words;
  auto is_negative = false;
  for (; x.size() > 1 && words.is(x.first, {"-", "+"});
       x = words.without_brackets({x.first + 1, x.end}))
    is_negative = is_negative != words.is(x.first, "-");
  auto size = std::optional<std::uint64_t>{};
  if (is_insert_id(words, x)) {
    size = in.context.insert_id;
  } else if (x.size() == 1 && words.is(x.first, {"true", "false"})) {
    size = words.is(x.first, "true") ? 1 : 0;
  } else if (x.size() == 1 && words[x.first].what == lexeme::kind::number) {
    constexpr std::size_t exact_digits_max = 30;
    auto digits = words.raw(x.first);
    const auto point = digits.find('.');
    if (
      may_have_point && point != digits.npos && digits.size() <= exact_digits_max
      && digits.find_first_not_of('0', point + 1) == digits.npos)
      digits = digits.substr(0, point);
    size = parse_number<std::uint64_t>(digits);
    if (!size && may_have_point)
      size = double_value(digits);
  }
  return size ? std::optional{whole_number{*size, is_negative}} : std::nullopt;
}

/// Reads the introducers whose character sets have ASCII as a part.
std::string_view introduced_charset(const token_list& words, std::size_t i) {
  if (words.is(i, "n") && words.touches(i) && words.raw(i + 1).starts_with('\''))
    return "utf8mb3";
  if (words.is(i, {"_utf8", "_utf8mb3"}))
    return "utf8mb3";
  if (words.is(i, "_utf8mb4"))
    return "utf8mb4";
  if (words.is(i, {"_latin1", "_ascii"}))
    return "latin1";
  return words.is(i, "_binary") ? "binary" : "";
}

std::optional<text_literal> read_text_literal(const token_list& words, range x) {
  auto result = text_literal{.bytes = {}, .charset = introduced_charset(words, x.first)};
  x.first += result.charset.empty() ? 0 : 1;
  const auto last = words.raw(x.end - 1);
  const auto is_quoted_hex = x.size() == 2 && words.is(x.first, "x")
                             && words.touches(x.first) && last[0] == '\'';
  result.is_hex
    = is_quoted_hex
      || (x.size() == 1 && words[x.first].what == lexeme::kind::number && last.starts_with("0x"));
  if (result.is_hex) {
    const auto hex = is_quoted_hex ? words.name(x.end - 1) : last.substr(2);
    auto bytes = from_hex(std::string(hex.size() % 2, '0').append(hex));
    if (!bytes)
      return std::nullopt;
    result.bytes = std::move(*bytes);
    return result;
  }
  if (x.empty() || (x.size() > 1 && !result.charset.empty()))
    return std::nullopt;
  for (auto i = x.first; i < x.end; ++i) {
    if (!words.is_text(i))
      return std::nullopt;
    result.bytes += words.unescaped(i);
  }
  return result;
}

/// None if it is not UTF-8, or has longer characters.
std::optional<std::size_t> utf8_length(std::string_view text, std::size_t bytes_max) {
  auto result = std::size_t{0};
  for (; !text.empty(); ++result) {
    const auto size = utf8_size(text);
    if (size == 0 || size > bytes_max)
      return std::nullopt;
    text.remove_prefix(size);
  }
  return result;
}

/// How many bytes a character may have that is the same in UTF-8. 0: not even one.
std::size_t common_bytes(std::string_view charset) {
  if (charset.empty() || charset == "utf8mb4" || charset == "binary")
    return 4;
  if (charset.starts_with("utf8"))
    return 3;
  return charset == "ucs2" || charset == "swe7" || charset.starts_with("utf") ? 0 : 1;
}

/// Whether the bytes reach the column as they are. A server converts a text from the character
/// set of the client to that of the connection, and then to that of the column.
bool is_kept(const plan_input& in, const text_literal& x, column_kind column) {
  if (x.bytes.empty() && in.has_mode("EMPTY_STRING_IS_NULL"))
    return false;
  if (x.is_hex || !x.charset.empty())
    return column == column_kind::bytes || utf8_length(x.bytes, common_bytes(x.charset));
  const auto& settings = in.context.settings;
  const auto client = settings.get("character_set_client");
  auto connection = settings.get("character_set_connection");
  if (connection.empty())
    connection = settings.get("collation_connection");
  connection = connection.empty() ? client : connection.substr(0, connection.find('_'));
  if (column == column_kind::bytes && client == connection)
    return true;
  const auto is_reinterpreted = client == "binary" || connection == "binary";
  const auto bytes_max = std::min(common_bytes(client), common_bytes(connection));
  return utf8_length(x.bytes, bytes_max).has_value()
         && (!is_reinterpreted || bytes_max == 4 || is_ascii(x.bytes));
}

std::optional<whole_number> integer_key(const plan_input& in, range x, bool is_stored) {
  if (const auto number = number_literal(in, x, true))
    return number;
  // Without an introducer, hex may count as a number or as a text.
  const auto text = read_text_literal(in.words, x);
  if (!text || (text->is_hex && text->charset.empty()))
    return std::nullopt;
  auto digits = std::string_view{text->bytes};
  const auto is_negative = digits.starts_with('-');
  digits.remove_prefix(is_negative || digits.starts_with('+') ? 1 : 0);
  const auto size = parse_number<std::uint64_t>(digits);
  // MySQL may compare both as doubles. MariaDB compares them as decimals.
  constexpr auto exact_max = (std::uint64_t{1} << 53) - 1;
  constexpr auto decimal_since = 100'903;
  const auto& syntax = in.words.syntax();
  const auto is_exact
    = is_stored || (!syntax.is_mysql && syntax.version >= decimal_since);
  if (!size || (*size > exact_max && !is_exact) || !is_kept(in, *text, column_kind::text))
    return std::nullopt;
  return whole_number{*size, is_negative};
}

bool is_in_range(const whole_number& x, const table_column& column) {
  if (!x.is_negative || x.size == 0)
    return x.size <= highest_value(column);
  return !column.is_unsigned && x.size - 1 <= highest_value(column);
}

key read_key(const plan_input& in, range x, const table_column& column, bool is_stored) {
  using enum key::kind;
  x = in.words.without_brackets(x);
  if (x.empty() || column.what == column_kind::other)
    return {};
  if (x.size() == 1 && in.words.is(x.first, "null"))
    return {null};
  if (x.size() == 1 && in.words.is(x.first, "?"))
    return {in.context.has_parameters ? parameter : unclear};
  if (column.what == column_kind::integer) {
    const auto number = integer_key(in, x, is_stored);
    if (!number)
      return {};
    return {is_stored && !is_in_range(*number, column) ? unfit : value, number->text()};
  }
  auto text = read_text_literal(in.words, x);
  if (text && !is_kept(in, *text, column.what))
    return {};
  // Many texts are equal to a number, but it is stored as one of them.
  if (const auto number = is_stored ? number_literal(in, x, false) : std::nullopt)
    if (!number->is_negative || number->size > 0)
      text = text_literal{number->text()};
  if (!text)
    return {};
  const auto is_text = column.what == column_kind::text;
  const auto size
    = is_text ? utf8_length(text->bytes, 4).value_or(0) : text->bytes.size();
  if (!is_stored || size <= column.size)
    return {value, std::move(text->bytes)};
  // Even a strict server cuts off white space.
  return {static_cast<unsigned char>(text->bytes.back()) <= ' ' ? unclear : unfit};
}

} // namespace

key compared_key(const plan_input& in, range words, const table_column& column) {
  return read_key(in, words, column, false);
}

key stored_key(const plan_input& in, range words, const table_column& column) {
  return read_key(in, words, column, true);
}

std::uint64_t highest_value(const table_column& column) {
  const auto bits = std::clamp<std::uint32_t>(column.size, 8, 64);
  return ~std::uint64_t{0} >> (64 - bits + (column.is_unsigned ? 0 : 1));
}

} // namespace troupe::sql::planning
