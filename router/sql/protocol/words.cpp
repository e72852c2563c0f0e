#include "router/sql/protocol/words.hpp"

#include <algorithm>

namespace troupe::router {

namespace {

bool is_blank(char x) { return x == ' ' || (x >= '\t' && x <= '\r'); }
bool is_digit(char x) { return x >= '0' && x <= '9'; }

bool is_in_name(char x) {
  return is_digit(x) || (x >= 'a' && x <= 'z') || (x >= 'A' && x <= 'Z') || x == '_'
         || x == '$' || static_cast<unsigned char>(x) >= 0x80;
}

char lower(char x) { return x >= 'A' && x <= 'Z' ? static_cast<char>(x | 0x20) : x; }

} // namespace

void sql_words::skip_blanks() {
  do
    while (!rest_.empty() && is_blank(rest_.front()))
      rest_.remove_prefix(1);
  while (skip_comment());
}

bool sql_words::skip_comment() {
  const auto cut = [this](std::size_t end, std::size_t after) {
    rest_.remove_prefix(end == rest_.npos ? rest_.size() : end + after);
    return true;
  };
  if (rest_.starts_with('#'))
    return cut(rest_.find('\n'), 1);
  if (rest_.starts_with("--") && (rest_.size() == 2 || is_blank(rest_[2])))
    return cut(rest_.find('\n'), 1);
  if (rest_.starts_with("*/")) // The end of executed code.
    return cut(0, 2);
  if (!rest_.starts_with("/*"))
    return false;
  if (!rest_.starts_with("/*!") && !rest_.starts_with("/*M!"))
    return cut(rest_.find("*/", 2), 2);
  cut(rest_.find('!'), 1);
  while (!rest_.empty() && is_digit(rest_.front())) // The least version.
    rest_.remove_prefix(1);
  return true;
}

// A doubled quote looks like two texts, which makes no difference here.
std::string_view sql_words::skip_quoted(char quote) {
  auto i = std::size_t{1};
  while (i < rest_.size() && rest_[i] != quote)
    i += rest_[i] == '\\' && quote != '`' ? 2 : 1;
  const auto result = rest_.substr(0, i);
  rest_.remove_prefix(std::min(i + 1, rest_.size()));
  return result;
}

std::string sql_words::take_name() {
  const auto end = std::ranges::find_if_not(rest_, is_in_name);
  auto result = std::string{rest_.begin(), end};
  rest_.remove_prefix(result.size());
  std::ranges::transform(result, result.begin(), lower);
  return result;
}

sql_word sql_words::next() {
  using enum sql_word::kind;
  skip_blanks();
  if (rest_.empty())
    return {};
  const auto first = rest_.front();
  if (first == '\'' || first == '"' || first == '`') {
    const auto text = skip_quoted(first);
    return first == '`' ? sql_word{quoted, std::string{text}} : sql_word{value, {}};
  }
  if (is_digit(first)) {
    take_name();
    return {value, {}};
  }
  if (is_in_name(first))
    return {name, take_name()};
  rest_.remove_prefix(1);
  if (first != '@')
    return {sign, std::string{first}};
  if (!rest_.starts_with('@')) {
    if (!rest_.empty() && (rest_.front() == '`' || rest_.front() == '\''))
      skip_quoted(rest_.front());
    return {variable, take_name()};
  }
  rest_.remove_prefix(1);
  auto result = take_name();
  if ((result == "session" || result == "local") && rest_.starts_with('.')) {
    rest_.remove_prefix(1);
    result = take_name();
  }
  return {system, result};
}

} // namespace troupe::router
