#include "router/redis/lua/text_matcher.hpp"

#include "actors/base/text.hpp"

#include <cctype>

namespace troupe::router::redis {

namespace {

constexpr auto match_depth_max = 1'000;

/// @param name what follows `%`
bool is_in_named_class(char x, char name) {
  const auto code = static_cast<unsigned char>(x);
  const auto is_complement = name >= 'A' && name <= 'Z';
  switch (is_complement ? name - 'A' + 'a' : name) {
    case 'a':
      return (std::isalpha(code) != 0) != is_complement;
    case 'c':
      return (std::iscntrl(code) != 0) != is_complement;
    case 'd':
      return (std::isdigit(code) != 0) != is_complement;
    case 'l':
      return (std::islower(code) != 0) != is_complement;
    case 'p':
      return (std::ispunct(code) != 0) != is_complement;
    case 's':
      return (std::isspace(code) != 0) != is_complement;
    case 'u':
      return (std::isupper(code) != 0) != is_complement;
    case 'w':
      return (std::isalnum(code) != 0) != is_complement;
    case 'x':
      return (std::isxdigit(code) != 0) != is_complement;
    case 'z':
      return (code == 0) != is_complement;
    default:
      return x == name;
  }
}

} // namespace

std::optional<std::size_t>
text_matcher::match_at(std::size_t begin, std::uint64_t steps_max) {
  capture_count_ = 0;
  steps_ = 0;
  steps_max_ = steps_max;
  const auto end = descend(begin, 0);
  if (end == no_match || has_failed())
    return std::nullopt;
  return end;
}

std::size_t text_matcher::descend(std::size_t at, std::size_t item) {
  if (depth_ == match_depth_max)
    return refuse("pattern too complex");
  ++depth_;
  const auto result = match_items(at, item);
  --depth_;
  return result;
}

std::size_t text_matcher::match_items(std::size_t at, std::size_t item) {
  for (; at != no_match && !has_failed(); ++steps_) {
    const auto first = symbol(item);
    const auto second = symbol(item + 1);
    if (first == '\0')
      return at;
    if (first == '(')
      return open_capture(at, item);
    if (first == ')')
      return close_capture(at, item);
    if (first == '$' && second == '\0')
      return at == text_.size() ? at : no_match;
    if (first == '%' && second == 'b') {
      at = balanced(at, item);
    } else if (first == '%' && second == 'f') {
      at = frontier(at, item);
    } else if (first == '%' && is_digit(second)) {
      at = repeated(at, item);
    } else {
      const auto end = end_of_class(item);
      if (end == no_match)
        return no_match;
      const auto count = symbol(end);
      if (count == '*')
        return longest(at, item, end);
      if (count == '-')
        return shortest(at, item, end);
      const auto is_accepted = accepts(at, item, end);
      if (count == '+')
        return is_accepted ? longest(at + 1, item, end) : no_match;
      if (count != '?')
        at = is_accepted ? at + 1 : no_match;
      else if (const auto with = is_accepted ? descend(at + 1, end + 1) : no_match;
               with != no_match)
        return with;
      item = count == '?' ? end + 1 : end;
    }
  }
  return no_match;
}

std::size_t text_matcher::open_capture(std::size_t at, std::size_t item) {
  if (capture_count_ == captures_.size())
    return refuse("too many captures");
  const auto is_position = symbol(item + 1) == ')';
  captures_.at(capture_count_++)
    = {is_position ? capture_kind::position : capture_kind::open, at, at};
  const auto result = descend(at, item + (is_position ? 2 : 1));
  if (result == no_match)
    --capture_count_;
  return result;
}

std::size_t text_matcher::close_capture(std::size_t at, std::size_t item) {
  for (auto i = capture_count_; i-- > 0;) {
    auto& x = captures_.at(i);
    if (x.kind != capture_kind::open)
      continue;
    x = {capture_kind::text, x.begin, at};
    const auto result = descend(at, item + 1);
    if (result == no_match)
      x.kind = capture_kind::open;
    return result;
  }
  return refuse("invalid pattern capture");
}

std::size_t text_matcher::longest(std::size_t at, std::size_t item, std::size_t end) {
  auto last = at;
  while (!has_failed() && accepts(last, item, end))
    ++last;
  for (++last; last-- > at && !has_failed();)
    if (const auto result = descend(last, end + 1); result != no_match)
      return result;
  return no_match;
}

std::size_t text_matcher::shortest(std::size_t at, std::size_t item, std::size_t end) {
  for (; !has_failed(); ++at) {
    if (const auto result = descend(at, end + 1); result != no_match)
      return result;
    if (!accepts(at, item, end))
      break;
  }
  return no_match;
}

std::size_t text_matcher::balanced(std::size_t at, std::size_t& item) {
  const auto opening = symbol(item + 2);
  const auto closing = symbol(item + 3);
  if (closing == '\0')
    return refuse("unbalanced pattern");
  item += 4;
  if (at == text_.size() || text_[at] != opening)
    return no_match;
  for (auto open_count = std::size_t{1}; ++at < text_.size(); ++steps_) {
    if (text_[at] != closing)
      open_count += text_[at] == opening ? 1U : 0U;
    else if (--open_count == 0)
      return at + 1;
  }
  return no_match;
}

std::size_t text_matcher::frontier(std::size_t at, std::size_t& item) {
  const auto set = item + 2;
  if (symbol(set) != '[')
    return refuse("missing '[' after '%f' in pattern");
  item = end_of_class(set);
  if (item == no_match)
    return no_match;
  const auto before = at > 0 ? text_[at - 1] : '\0';
  const auto behind = at < text_.size() ? text_[at] : '\0';
  return !set_has(before, set, item) && set_has(behind, set, item) ? at : no_match;
}

std::size_t text_matcher::repeated(std::size_t at, std::size_t& item) {
  const auto number = static_cast<std::size_t>(symbol(item + 1) - '0');
  if (
    number == 0 || number > capture_count_
    || captures_.at(number - 1).kind == capture_kind::open)
    return refuse("invalid capture index");
  item += 2;
  const auto& x = captures_.at(number - 1);
  const auto wanted = text_.substr(x.begin, x.end - x.begin);
  steps_ += wanted.size() / 32;
  return x.kind == capture_kind::text && text_.substr(at).starts_with(wanted)
           ? at + wanted.size()
           : no_match;
}

std::size_t text_matcher::end_of_class(std::size_t item) {
  if (symbol(item) == '%')
    return symbol(item + 1) != '\0' ? item + 2
                                    : refuse("malformed pattern (ends with '%')");
  if (symbol(item) != '[')
    return item + 1;
  auto at = item + (symbol(item + 1) == '^' ? 2 : 1);
  do { // The first character of a set may be `]`.
    if (symbol(at) == '\0')
      return refuse("malformed pattern (missing ']')");
    at += symbol(at) == '%' ? 2U : 1U;
  } while (symbol(at) != ']');
  steps_ += (at - item) / 4;
  return at + 1;
}

bool text_matcher::accepts(std::size_t at, std::size_t item, std::size_t end) {
  ++steps_;
  if (at >= text_.size())
    return false;
  switch (pattern_[item]) {
    case '.':
      return true;
    case '%':
      return is_in_named_class(text_[at], pattern_[item + 1]);
    case '[':
      return set_has(text_[at], item, end);
    default:
      return text_[at] == pattern_[item];
  }
}

bool text_matcher::set_has(char x, std::size_t item, std::size_t end) {
  const auto code = [](char y) { return static_cast<unsigned char>(y); };
  const auto is_complement = pattern_[item + 1] == '^';
  const auto last = end - 1;
  steps_ += (end - item) / 4;
  for (auto at = item + (is_complement ? 2 : 1); at < last; ++at) {
    auto is_found = pattern_[at] == x;
    if (pattern_[at] == '%') {
      is_found = is_in_named_class(x, pattern_[++at]);
    } else if (pattern_[at + 1] == '-' && at + 2 < last) {
      is_found = code(pattern_[at]) <= code(x) && code(x) <= code(pattern_[at + 2]);
      at += 2;
    }
    if (is_found)
      return !is_complement;
  }
  return is_complement;
}

} // namespace troupe::router::redis
