#include "router/sql/protocol/lexer.hpp"

#include "actors/base/encoding.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql {

namespace {

/// Removes the digits at the beginning, and returns their value.
std::uint32_t take_digits(std::string_view& text, std::size_t count_max) {
  auto result = std::uint32_t{0};
  for (; count_max > 0 && !text.empty() && is_digit(text.front()); --count_max) {
    result = result * 10 + static_cast<std::uint32_t>(text.front() - '0');
    text.remove_prefix(1);
  }
  return result;
}

/// Where the characters of a kind end that begin at `from`.
template <class Is>
std::size_t end_of_run(std::string_view text, std::size_t from, Is is) {
  while (from < text.size() && is(text[from]))
    ++from;
  return from;
}

/// The length of the number at the beginning. 0 if there is none, or a name begins so.
std::size_t number_bytes(std::string_view text) {
  const auto at = [text](std::size_t i) { return i < text.size() ? text[i] : ' '; };
  if (text.starts_with("0x") || text.starts_with("0b")) {
    const auto end = end_of_run(text, 2, [is_hex = text[1] == 'x'](char x) {
      return is_hex ? hex_digit(x) >= 0 : x == '0' || x == '1';
    });
    return end > 2 && !is_sql_name_byte(at(end)) ? end : 0;
  }
  auto end = end_of_run(text, 0, is_digit);
  const auto has_point = at(end) == '.';
  if (has_point)
    end = end_of_run(text, end + 1, is_digit);
  if (has_point && end == 1)
    return 0;
  const auto exponent = end + (at(end + 1) == '+' || at(end + 1) == '-' ? 2 : 1);
  if ((at(end) == 'e' || at(end) == 'E') && is_digit(at(exponent)))
    return end_of_run(text, exponent, is_digit);
  return has_point || !is_sql_name_byte(at(end)) ? end : 0;
}

} // namespace

// The ranges must be exactly the server's. Otherwise both disagree about where a text ends.
std::size_t first_character_bytes(std::string_view text, syntax::pairs charset) {
  const auto is = [text](std::size_t at, int least, int most) {
    const auto byte = at < text.size() ? static_cast<unsigned char>(text[at]) : 0;
    return byte >= least && byte <= most;
  };
  const auto ends_pair
    = [&is](int least, int most) { return is(1, 0x40, 0x7e) || is(1, least, most); };
  switch (charset) {
    case syntax::pairs::big5:
      return is(0, 0xa1, 0xf9) && ends_pair(0xa1, 0xfe) ? 2 : 1;
    case syntax::pairs::gbk:
      return is(0, 0x81, 0xfe) && ends_pair(0x80, 0xfe) ? 2 : 1;
    case syntax::pairs::sjis:
      return (is(0, 0x81, 0x9f) || is(0, 0xe0, 0xfc)) && ends_pair(0x80, 0xfc) ? 2 : 1;
    case syntax::pairs::none:
      break;
  }
  return 1;
}

void lexer::skip_blanks() {
  do
    while (!rest_.empty() && is_space(rest_.front()))
      rest_.remove_prefix(1);
  while (!rest_.empty() && !is_sql_name_byte(rest_.front()) && skip_comment());
}

bool lexer::skip_comment() {
  const auto cut = [this](std::size_t end, std::size_t after) {
    look_for_hint(rest_.substr(0, end));
    rest_.remove_prefix(end == rest_.npos ? rest_.size() : end + after);
    return true;
  };
  if (rest_.starts_with('#'))
    return cut(rest_.find('\n'), 1);
  if (
    rest_.starts_with("--")
    && (rest_.size() == 2 || static_cast<unsigned char>(rest_[2]) <= ' ' || rest_[2] == 0x7f))
    return cut(rest_.find('\n'), 1);
  if (is_in_code_ && rest_.starts_with("*/")) {
    is_in_code_ = false;
    return cut(0, 2);
  }
  if (!rest_.starts_with("/*"))
    return false;
  if (skip_code_mark())
    return true;
  const auto end = comment_end();
  is_cut_ = end == rest_.npos;
  return cut(end, 2);
}

/// Code that the server skips may contain comments. Other comments may not.
std::size_t lexer::comment_end() const {
  if (!rest_.starts_with("/*!") && (syntax_.is_mysql || !rest_.starts_with("/*M!")))
    return rest_.find("*/", 2);
  auto is_nested = false;
  for (auto i = std::size_t{2}; i + 1 < rest_.size(); ++i) {
    const auto pair = rest_.substr(i, 2);
    if (pair == "*/" && !is_nested)
      return i;
    if (pair == (is_nested ? "*/" : "/*")) {
      is_nested = !is_nested;
      ++i;
    }
  }
  return rest_.npos;
}

/// Returns false if the server takes it for a comment. MariaDB does so with code for
/// MySQL 5.7 and later, and MySQL with code for MariaDB.
bool lexer::skip_code_mark() {
  const auto is_for_all = rest_.starts_with("/*!");
  if (!is_for_all && (syntax_.is_mysql || !rest_.starts_with("/*M!")))
    return false;
  auto code = rest_.substr(is_for_all ? 3 : 4);
  if (code.size() >= 5 && std::ranges::all_of(code.substr(0, 5), is_digit)) {
    const auto takes_six
      = !syntax_.is_mysql
        || (syntax_.version >= 80'034 && code.size() > 6 && is_space(code[6]));
    const auto least = take_digits(code, takes_six ? 6 : 5);
    const auto is_foreign
      = !syntax_.is_mysql && is_for_all && least >= 50'700 && least <= 99'999;
    if (least > syntax_.version || is_foreign)
      return false;
  }
  rest_ = code;
  is_in_code_ = true;
  return true;
}

void lexer::look_for_hint(std::string_view comment) {
  const auto at = comment.find(reads_name);
  if (at == comment.npos)
    return;
  comment.remove_prefix(at + reads_name.size());
  comment.remove_prefix(std::min(comment.size(), comment.find_first_not_of(" ='")));
  if (const auto level = parse_read_level(comment.substr(0, 3)))
    hint_ = level;
}

std::size_t lexer::character_bytes(std::size_t at) const {
  return syntax_.charset == sql::syntax::pairs::none
           ? 1
           : first_character_bytes(rest_.substr(at), syntax_.charset);
}

std::string_view lexer::take_quoted(bool has_escapes) {
  const auto quote = rest_.front();
  auto i = std::size_t{1};
  while (i < rest_.size()) {
    const auto is_doubled = i + 1 < rest_.size() && rest_[i + 1] == quote;
    if (rest_[i] == quote && !is_doubled)
      break;
    i += rest_[i] == quote || (rest_[i] == '\\' && has_escapes) ? 2 : character_bytes(i);
  }
  is_cut_ = i >= rest_.size();
  const auto result = rest_.substr(1, i - 1);
  rest_.remove_prefix(std::min(i + 1, rest_.size()));
  return result;
}

std::string_view lexer::take_name(bool with_dots) {
  auto i = std::size_t{0};
  while (i < rest_.size()
         && (is_sql_name_byte(rest_[i]) || (with_dots && rest_[i] == '.')))
    i += character_bytes(i);
  return take(i);
}

std::string_view lexer::take(std::size_t bytes) {
  const auto result = rest_.substr(0, bytes);
  rest_.remove_prefix(bytes);
  return result;
}

lexeme lexer::take_variable() {
  rest_.remove_prefix(1);
  if (!rest_.starts_with('@')) {
    const auto is_quoted
      = rest_.starts_with('`') || rest_.starts_with('\'') || rest_.starts_with('"');
    return {
      .what = lexeme::kind::variable,
      .inner = is_quoted ? take_quoted(!rest_.starts_with('`') && syntax_.has_escapes)
                         : take_name(true)};
  }
  rest_.remove_prefix(1);
  const auto name = take_name(true);
  return {
    .what = lexeme::kind::system,
    .inner
    = rest_.starts_with('`') ? take_quoted(false) : name.substr(name.rfind('.') + 1)};
}

lexeme lexer::take_word() {
  using enum lexeme::kind;
  const auto first = rest_.front();
  const auto is_part = rest_.data() + (first == '.' ? 1 : 0) == next_part_;
  if ((is_digit(first) || first == '.') && !is_part)
    if (const auto bytes = number_bytes(rest_); bytes > 0)
      return {.what = number, .inner = take(bytes)};
  if (is_sql_name_byte(first)) {
    const auto word = take_name();
    if (rest_.starts_with('.'))
      next_part_ = rest_.data() + 1;
    return {.what = name, .inner = word, .id = sql_id(word)};
  }
  if (rest_.starts_with("\\N") && !syntax_.is_mysql)
    return {.what = name, .inner = take(2), .id = sql_id("null")};
  if (first == '`' || (first == '"' && syntax_.has_ansi_quotes))
    return {.what = quoted, .inner = take_quoted(false)};
  if (first == '\'' || first == '"')
    return {.what = text, .inner = take_quoted(syntax_.has_escapes)};
  if (first == '@')
    return take_variable();
  const auto character = take(1);
  return {.what = symbol, .inner = character, .id = sql_id(character)};
}

lexeme lexer::next() {
  skip_blanks();
  if (rest_.empty())
    return {.raw = rest_};
  const auto before = rest_;
  auto result = take_word();
  result.raw = before.substr(0, before.size() - rest_.size());
  return result;
}

std::optional<read_freshness> parse_read_level(std::string_view word) {
  for (const auto x : {read_freshness::all, read_freshness::own, read_freshness::any})
    if (sql_id(word) == sql_id(to_string(x)))
      return x;
  return std::nullopt;
}

std::string utf8_literal(std::string_view text) {
  return "_utf8mb4 X'" + to_hex(text) + "'";
}

std::uint32_t version_number(std::string_view version) {
  if (version.starts_with("5.5.5-"))
    version.remove_prefix(6);
  auto result = std::uint32_t{0};
  for (auto part = 0; part < 3; ++part) {
    result = result * 100 + take_digits(version, 2);
    version.remove_prefix(version.starts_with('.') ? 1 : 0);
  }
  return result;
}

bool is_ascii(std::string_view text) {
  return std::ranges::all_of(
    text, [](char x) { return static_cast<unsigned char>(x) < 0x80; });
}

bool is_same_sql_column(std::string_view a, std::string_view b) {
  return a.size() == b.size() && sql_id(a) == sql_id(b);
}

bool pattern_matches(std::string_view pattern, std::string_view name) {
  auto p = std::size_t{0};
  auto n = std::size_t{0};
  auto retry = std::pair{std::string_view::npos, n}; // Behind the last `%`.
  while (n < name.size()) {
    const auto is_escaped = p + 1 < pattern.size() && pattern[p] == '\\';
    if (p < pattern.size() && pattern[p] == '%') {
      retry = {++p, n};
    } else if (
      p < pattern.size()
      && (pattern[p] == '_' || pattern[is_escaped ? p + 1 : p] == name[n])) {
      p += is_escaped ? 2 : 1;
      ++n;
    } else if (retry.first != std::string_view::npos) {
      p = retry.first;
      n = ++retry.second;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('%', p) == std::string_view::npos;
}

} // namespace troupe::sql
