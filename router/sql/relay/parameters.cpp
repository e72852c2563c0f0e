#include "router/sql/relay/parameters.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/relay/binary_row.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <chrono>
#include <cmath>
#include <iterator>
#include <system_error>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// -- the value of a parameter as a literal with the same meaning

struct parameter_value {
  wire_type type = wire_type::null;
  bool is_unsigned = false;
  std::string_view bytes{}; ///< Without their length.
};

enum class literal_fault : std::uint8_t {
  malformed,
  inexpressible, ///< Such as an infinite number.
};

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
      i += first_character_bytes(text.substr(i), syntax.charset) - 1;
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

/// Whether COM_STMT_SEND_LONG_DATA may give a value of this type.
bool is_string_type(wire_type x) {
  return x >= wire_type::enumeration || x == wire_type::varchar || x == wire_type::bit
         || x == wire_type::json || x == wire_type::vector;
}

/// Removes the bytes of a value from `in`.
std::string_view take_parameter(reader& in, wire_type type) {
  if (const auto bytes = integer_bytes(type); bytes > 0)
    return in.bytes(bytes);
  if (is_real_type(type))
    return in.bytes(type == wire_type::float32 ? 4 : 8);
  return type == wire_type::null ? std::string_view{}
                                 : in.text().value_or(std::string_view{});
}

/// Appends at most 100 bytes, or 12 more than twice the value has.
literal_outcome
put_parameter(std::string& to, const parameter_value& x, const sql::syntax& syntax) {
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
  else if (is_string_type(x.type))
    put_text_literal(to, x.bytes, syntax);
  else
    return literal_fault::malformed;
  return std::nullopt;
}

/// The same behind LIMIT, where only digits may stand. Drivers also send texts and doubles.
literal_outcome put_row_count(std::string& to, const parameter_value& x) {
  constexpr std::size_t digits_max = 20;
  auto digits = std::string{};
  if (integer_bytes(x.type) > 0)
    put_integer_literal(digits, x);
  else if (is_real_type(x.type))
    digits = fmt::format("{}", real_of(x));
  else if (is_decimal_type(x.type) || is_string_type(x.type))
    digits = x.bytes.substr(0, digits_max + 1);
  if (digits.empty() || digits.size() > digits_max || !has_only_digits(digits))
    return literal_fault::inexpressible;
  to += digits;
  return std::nullopt;
}

// -- statements

constexpr auto bulk_sends_types = std::uint64_t{128};
constexpr auto bulk_wants_each_result = std::uint64_t{64};
constexpr auto unsigned_parameter = 0x80;

// A DOUBLE with as many decimals, or more, is printed with all its digits.
constexpr auto floating_decimals = 31;

/// What stands before each value of COM_STMT_BULK_EXECUTE.
enum class bulk_indicator : std::uint8_t { value, null, use_default, ignore };

struct placeholder {
  std::size_t at = 0;
  bool is_row_count = false;   ///< Behind LIMIT or the like.
  bool is_before_text = false; ///< A server would join two texts: `SELECT ? 'alias'`.
};

sql_error malformed_parameters() {
  return {1210, "HY000", "Incorrect arguments to mysqld_stmt_execute"};
}

sql_error sorts_by_parameter() {
  return sql_refusal(
    "A parameter is a whole item of ORDER BY or GROUP BY", "Name the column there");
}

bool is_operator_word(const lexeme& x) {
  switch (x.id) {
    case sql_id("and"):
    case sql_id("between"):
    case sql_id("div"):
    case sql_id("in"):
    case sql_id("is"):
    case sql_id("like"):
    case sql_id("member"):
    case sql_id("mod"):
    case sql_id("not"):
    case sql_id("or"):
    case sql_id("regexp"):
    case sql_id("rlike"):
    case sql_id("sounds"):
    case sql_id("xor"):
      return true;
    default:
      return x.what == lexeme::kind::symbol && !x.is(",") && !x.is(")") && !x.is(";");
  }
}

/// Follows the lists of ORDER BY and GROUP BY. There a number means a column, but a
/// parameter does not.
class sort_lists {
public:
  void take(const lexeme& before, const lexeme& x) {
    const auto is_in_list = !depths_.empty() && depths_.back() == depth_;
    if (x.is("by") && (before.is("order") || before.is("group"))) {
      if (!is_in_list)
        depths_.push_back(depth_);
      brackets_ = 0;
    } else if (x.is(",") && is_in_list) {
      brackets_ = 0;
    } else if (x.is("(")) {
      ++depth_;
      brackets_ += brackets_ >= 0 ? 1 : 0;
    } else if (!x.is("+") && !x.is("-")) {
      brackets_ = -1;
      const auto ends
        = x.is(")") || x.is(";") || x.is("limit") || x.is("select") || x.is("returning");
      if (is_in_list && ends && !before.is("."))
        depths_.pop_back();
      depth_ -= x.is(")") ? 1 : 0;
    }
  }

  /// Whether the next word would be a whole item, if `rest` follows it.
  [[nodiscard]] bool is_whole_item(lexer rest) const {
    if (brackets_ < 0)
      return false;
    auto x = rest.next();
    for (auto i = brackets_; i > 0 && x.is(")"); --i)
      x = rest.next();
    return !is_operator_word(x);
  }

private:
  std::vector<std::ptrdiff_t> depths_; // Of the lists that have not ended.
  std::ptrdiff_t depth_ = 0;
  std::ptrdiff_t brackets_
    = -1; // Since an item began. -1: it has more than those and signs.
};

/// None if one is a whole item of ORDER BY or GROUP BY.
std::optional<std::vector<placeholder>>
find_placeholders(std::string_view text, const sql::syntax& syntax) {
  auto result = std::vector<placeholder>{};
  auto words = lexer{text, syntax};
  auto lists = sort_lists{};
  auto before = lexeme{};
  auto since_limit = std::size_t{3}; // Words, as in `LIMIT 1, ?`.
  for (auto x = words.next(); x.what != lexeme::kind::end;
       before = std::exchange(x, words.next())) {
    if (x.is("?")) {
      if (lists.is_whole_item(words))
        return std::nullopt;
      result.push_back(
        {static_cast<std::size_t>(x.raw.data() - text.data()),
         since_limit == 0 || (since_limit == 2 && before.is(",")) || before.is("offset")
           || before.is("first") || before.is("next") || before.is("examined")});
    } else if (x.what == lexeme::kind::text && before.is("?")) {
      result.back().is_before_text = true;
    }
    since_limit = x.is("limit") && !before.is(".") ? 0 : since_limit + 1;
    lists.take(before, x);
  }
  return result;
}

/// Writes the texts for one command.
class statement_filler {
public:
  statement_filler(
    std::string_view text, const sql::syntax& syntax, std::vector<placeholder> places,
    std::size_t bytes_max)
      : text_{text}, syntax_{syntax}, places_{std::move(places)}, bytes_max_{bytes_max} {}

  /// Adds a text. `value_of(i)` gives a parameter, or the keyword that replaces it.
  template <class ValueOf>
  std::optional<sql_error> add(const ValueOf& value_of) {
    auto& to = texts_.emplace_back();
    auto done = std::size_t{0};
    for (std::size_t i = 0; i < places_.size(); ++i) {
      to += text_.substr(done, places_[i].at - done);
      done = places_[i].at + 1;
      auto keyword = std::string_view{};
      const auto value = value_of(i, keyword);
      if (!value)
        return malformed_parameters();
      if (bytes_ + to.size() + value->bytes.size() > bytes_max_)
        return too_long();
      if (const auto fault = put(to, places_[i], *value, keyword))
        return *fault == literal_fault::malformed ? malformed_parameters()
                                                  : inexpressible(i);
    }
    to += text_.substr(done);
    bytes_ += to.size();
    return bytes_ > bytes_max_ ? std::optional{too_long()} : std::nullopt;
  }

  std::vector<std::string> take_texts() { return std::move(texts_); }

private:
  /// A blank separates the literal from a word. Behind `--`, it would begin a comment.
  std::optional<literal_fault> put(
    std::string& to, const placeholder& place, const parameter_value& value,
    std::string_view keyword) const {
    constexpr auto separators = std::string_view{" \t\r\n(),=<>+-"};
    if (!to.empty() && separators.find(to.back()) == separators.npos)
      to += ' ';
    if (place.is_before_text)
      to += '(';
    auto result = std::optional<literal_fault>{};
    if (!keyword.empty())
      to += keyword;
    else if (place.is_row_count)
      result = put_row_count(to, value);
    else
      result = put_parameter(to, value, syntax_);
    if (place.is_before_text)
      to += ')';
    if (
      place.at + 1 < text_.size()
      && separators.find(text_[place.at + 1]) == separators.npos)
      to += ' ';
    return result;
  }

  [[nodiscard]] sql_error too_long() const {
    return sql_refusal(
      fmt::format(
        "With its parameters, the statement has more than {} bytes", bytes_max_),
      "Send fewer rows at once, or shorter values");
  }

  static sql_error inexpressible(std::size_t index) {
    return sql_refusal(
      fmt::format(
        "The value of parameter {} is not valid for its type or place", index + 1),
      "Send a finite number, a valid date or time, and a whole number for LIMIT");
  }

  std::string_view text_;
  sql::syntax syntax_;
  std::vector<placeholder> places_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::vector<std::string> texts_;
};

using optional_value = std::optional<parameter_value>;

/// A value without bytes. None if the client has sent no types.
optional_value typed_value(const parameter_state& state, std::size_t index) {
  if (state.types.size() < 2 * index + 2)
    return std::nullopt;
  return parameter_value{
    static_cast<wire_type>(state.types[2 * index]),
    (state.types[2 * index + 1] & unsigned_parameter) != 0};
}

optional_value take_value(reader& in, const parameter_state& state, std::size_t index) {
  auto result = typed_value(state, index);
  if (result)
    result->bytes = take_parameter(in, result->type);
  return in.failed() ? std::nullopt : result;
}

void take_types(reader& in, parameter_state& state) {
  if (const auto types = in.bytes(std::size_t{2} * state.count); !in.failed())
    state.types = types;
}

/// What a command has before its values.
struct execution_head {
  bool is_bulk = false;
  std::uint64_t flags = 0;
  std::string_view nulls{};
};

execution_head take_head(reader& in, parameter_state& state) {
  auto result = execution_head{};
  result.is_bulk = static_cast<command>(in.integer(1)) == command::execute_bulk;
  in.integer(4); // The number of the statement.
  result.flags = in.integer(result.is_bulk ? 2 : 1);
  if (result.is_bulk) {
    if ((result.flags & bulk_sends_types) != 0)
      take_types(in, state);
    return result;
  }
  in.integer(4); // Always 1.
  result.nulls = in.bytes((std::size_t{state.count} + 7) / 8);
  if (state.count > 0 && in.integer(1) != 0)
    take_types(in, state);
  return result;
}

std::optional<sql_error>
fill_bulk(statement_filler& filler, reader& in, const parameter_state& state) {
  const auto value_of = [&](std::size_t i, std::string_view& keyword) -> optional_value {
    const auto indicator = static_cast<bulk_indicator>(in.integer(1));
    if (in.failed() || indicator > bulk_indicator::ignore)
      return std::nullopt;
    if (indicator == bulk_indicator::value)
      return take_value(in, state, i);
    if (indicator != bulk_indicator::null)
      keyword = indicator == bulk_indicator::ignore ? "IGNORE" : "DEFAULT";
    return parameter_value{};
  };
  auto result = filler.add(value_of);
  while (!result && !in.rest().empty())
    result = filler.add(value_of);
  return result;
}

} // namespace

std::variant<sql_error, std::vector<std::string>> with_parameters(
  std::string_view text, const sql::syntax& syntax, std::string_view payload,
  parameter_state& state, std::size_t bytes_max) {
  const auto long_data = std::exchange(state.long_data, {});
  auto in = reader{payload};
  const auto head = take_head(in, state);
  if (in.failed() || (head.is_bulk && (state.count == 0 || !long_data.empty())))
    return malformed_parameters();
  if (head.is_bulk && (head.flags & bulk_wants_each_result) != 0)
    return sql_refusal(
      "A bulk execution on a sharded database gives no result for each row",
      "Turn that option of the driver off");
  auto places = find_placeholders(text, syntax);
  if (!places)
    return sorts_by_parameter();
  if (places->size() != state.count)
    return sql_refusal(
      "troupe cannot find all parameters of the statement",
      "Write each as ?, outside of comments");
  auto filler = statement_filler{text, syntax, std::move(*places), bytes_max};
  const auto value_of = [&](std::size_t i, std::string_view&) -> optional_value {
    const auto sent = long_data.find(static_cast<std::uint16_t>(i));
    if (sent == long_data.end())
      return (head.nulls[i / 8] >> i % 8 & 1) != 0 ? parameter_value{}
                                                   : take_value(in, state, i);
    const auto typed = typed_value(state, i);
    if (!typed || !is_string_type(typed->type))
      return std::nullopt;
    return parameter_value{typed->type, false, sent->second};
  };
  if (auto why = head.is_bulk ? fill_bulk(filler, in, state) : filler.add(value_of))
    return std::move(*why);
  return filler.take_texts();
}

std::optional<sql_error>
check_sql_parameters(std::string_view text, const sql::syntax& syntax) {
  return find_placeholders(text, syntax) ? std::nullopt
                                         : std::optional{sorts_by_parameter()};
}

prepared_columns read_prepared_columns(std::string_view answer) {
  auto packets = reader{answer};
  const auto next_payload = [&packets] {
    const auto size = packets.integer(3);
    packets.integer(1);
    return packets.bytes(size);
  };
  auto first = reader{next_payload()};
  const auto is_ok = first.integer(1) == 0;
  first.integer(4); // The number of the statement.
  const auto columns = first.integer(2);
  const auto parameters = first.integer(2);
  if (!is_ok || first.failed())
    return {.is_exact_as_text = false};
  for (std::uint64_t i = 0; parameters > 0 && i <= parameters; ++i) // With their EOF.
    next_payload();
  auto result = prepared_columns{};
  while (result.names.size() < columns) {
    auto column = read_column(next_payload());
    if (!column)
      return {.is_exact_as_text = false};
    const auto type = static_cast<wire_type>(column->type);
    const auto is_rounded = column->decimals > 0 && column->decimals < floating_decimals;
    if (type == wire_type::float32 || (type == wire_type::float64 && is_rounded))
      result.is_exact_as_text = false;
    result.names.push_back(std::move(column->name));
  }
  return result;
}

} // namespace troupe::sql
