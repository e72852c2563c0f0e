#include "router/sql/merge/fields.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

namespace troupe::sql::merging {

namespace {

// Flags of a column's definition.
constexpr std::uint16_t unsigned_flag = 0x20;
constexpr std::uint16_t zerofill_flag = 0x40;
constexpr std::uint16_t enum_or_set_flags = 0x900;

// Fewer decimals than these are fixed.
constexpr std::uint8_t floating_decimals = 31;

value_type::kind kind_of(const column_definition& x) {
  using enum value_type::kind;
  switch (x.type) {
    case 1:  // TINY
    case 2:  // SHORT
    case 3:  // LONG
    case 6:  // NULL
    case 8:  // LONGLONG
    case 9:  // INT24
    case 13: // YEAR
      return integer;
    case 0:
    case 246:
      return decimal;
    case 4:
    case 5:
      return real;
    case 7:
      return timestamp;
    case 10:
    case 14:
      return date;
    case 11:
      return time;
    case 12:
      return datetime;
    case 16:
      return bit;
    case 247:
    case 248:
      return listed;
    case 254: // STRING
      if ((x.flags & unsigned_flag) != 0)
        return address;
      [[fallthrough]];
    case 15:  // VARCHAR
    case 249: // The four sizes of BLOB.
    case 250:
    case 251:
    case 252:
    case 253: // VAR_STRING
      return (x.flags & enum_or_set_flags) != 0 ? listed : text;
    default:
      return other;
  }
}

bool consists_of(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == text.npos;
}

std::optional<std::string> encode_number(std::string_view value) {
  const auto is_negative = value.starts_with('-');
  auto result = std::string{};
  auto points = 0;
  for (const auto x : value.substr(is_negative ? 1 : 0)) {
    points += x == '.' ? 1 : 0;
    if (x == '.' || (x >= '1' && x <= '9') || (x == '0' && !result.empty()))
      result += x;
    else if (x != '0' && x != '-' && x != ':' && x != ' ')
      return std::nullopt;
  }
  if (value.empty() || points > 1)
    return std::nullopt;
  if (points == 1)
    result.erase(result.find_last_not_of('0') + 1);
  if (result.ends_with('.'))
    result.pop_back();
  if (result.empty())
    return "0";
  result.insert(0, result.starts_with('.') ? "0" : "");
  return result.insert(0, is_negative ? "-" : "");
}

std::optional<std::string> encode_real(std::string_view value) {
  const auto number = parse_number<double>(value);
  if (!number || !consists_of(value, "0123456789+-.e"))
    return std::nullopt;
  return *number == 0 ? "0" : fmt::format("{}", *number);
}

void measure(field& x, std::string_view text) {
  if (x.how == field::form::address && x.example.empty())
    x.example = text;
  if (x.how == field::form::number) {
    text.remove_prefix(text.starts_with('-') ? 1 : 0);
    const auto whole = text.substr(0, text.find('.'));
    if (whole.size() < text.size())
      x.fraction = std::max(x.fraction, text.size() - whole.size() - 1);
    text = whole == "0" ? std::string_view{} : whole;
  }
  x.length = std::max(x.length, text.size());
}

std::optional<std::string> declared_type(const field& x, bool is_mysql) {
  constexpr auto bigint_digits = std::size_t{18};

  constexpr auto varchar_length_max = std::size_t{1024};
  if (!x.type.empty())
    return x.type;
  if (x.how != field::form::number) {
    // Not LONGTEXT: MariaDB computes the length 0 for its UNHEX.
    const auto type = x.length <= varchar_length_max
                        ? fmt::format("VARCHAR({})", std::max(x.length, std::size_t{2}))
                        : std::string{"MEDIUMTEXT"};
    return type + " CHARACTER SET latin1";
  }
  if (!x.scale && x.fraction == 0 && x.length <= bigint_digits)
    return "BIGINT";
  const auto scale = std::max(x.scale.value_or(0), x.fraction);
  if (x.length + scale > decimal_digits_max || scale > (is_mysql ? 30U : 38U))
    return std::nullopt;
  return fmt::format(
    "DECIMAL({},{})", std::min(x.length + scale + 1, decimal_digits_max), scale);
}

} // namespace

value_type type_of(const column_definition& x) {
  const auto is_fixed = x.decimals < floating_decimals;
  const auto what = kind_of(x);
  return {
    .what = what,
    .scale = is_fixed || what == value_type::kind::decimal ? x.decimals : 0U,
    .has_fixed_scale = is_fixed,
    .is_float = x.type == 4,
    .is_year = x.type == 13,
    .is_unsigned = (x.flags & unsigned_flag) != 0,
    .has_zeros = (x.flags & zerofill_flag) != 0 && x.type != 13 && x.type != 7,
  };
}

std::string_view charset_of(std::string_view collation) {
  return collation.substr(0, collation.find('_'));
}

std::string field::expression(std::size_t index) const {
  if (how == form::address) {
    const auto has = [this](char x) { return example.find(x) != std::string::npos; };
    const auto* target = has(':') ? "INET6" : has('.') ? "INET4" : "UUID";
    return fmt::format("CAST(f{} AS {})", index, target);
  }
  if (how != form::hex)
    return fmt::format("f{}", index);
  // The column `z` is NULL, and gives its collation to the bytes. COLLATE would do so too, but
  // would win comparisons that a column loses.
  return fmt::format("COALESCE(z{0},UNHEX(f{0}))", index);
}

std::optional<std::string> encode(field::form how, std::string_view value) {
  switch (how) {
    case field::form::number:
      return encode_number(value);
    case field::form::real:
      return encode_real(value);
    case field::form::hex:
      return to_hex(value);
    case field::form::moment:
    case field::form::address:
      break;
  }
  if (!consists_of(value, "0123456789abcdef-:. "))
    return std::nullopt;
  return std::string{value};
}

std::optional<std::string>
write_rows(std::vector<field>& fields, const std::vector<sql_values>& rows) {
  auto result = std::string{"["};
  for (const auto& row : rows) {
    result += result.size() == 1 ? "[" : ",[";
    for (auto& x : fields) {
      result += &x == fields.data() ? "" : ",";
      if (!row[x.column]) {
        result += "null";
        continue;
      }
      const auto text = encode(x.how, *row[x.column]);
      if (!text)
        return std::nullopt;
      measure(x, *text);
      result.append(1, '"').append(*text).append(1, '"');
    }
    result += ']';
  }
  result += ']';
  return result;
}

std::optional<std::string>
json_table(const std::vector<field>& fields, std::string_view rows, bool is_mysql) {
  auto result = fmt::format(
    "JSON_TABLE(_utf8mb4'{}',_utf8mb4'$[*]' COLUMNS(n FOR ORDINALITY", rows);
  for (auto i = std::size_t{0}; i < fields.size(); ++i) {
    const auto& x = fields[i];
    const auto type = declared_type(x, is_mysql);
    if (!type)
      return std::nullopt;
    fmt::format_to(
      std::back_inserter(result), ",f{0} {1} PATH _utf8mb4'$[{0}]'", i, *type);
    if (x.how == field::form::hex && x.collation == "binary")
      fmt::format_to(
        std::back_inserter(result), ",z{} VARBINARY(1) PATH _utf8mb4'$.z'", i);
    else if (x.how == field::form::hex)
      fmt::format_to(
        std::back_inserter(result),
        ",z{} VARCHAR(1) CHARACTER SET {} COLLATE {} PATH _utf8mb4'$.z'", i,
        charset_of(x.collation), x.collation);
  }
  result += ")) AS slots";
  return result;
}

} // namespace troupe::sql::merging
