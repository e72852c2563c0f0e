// The functions of `string` whose time is not bounded by the size of their arguments.
// Source: Lua 5.1 Reference Manual, section 5.4.
#include "actors/base/text.hpp"
#include "router/redis/lua/lua_run.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>

#include <fmt/format.h>

namespace troupe::router::redis::lua {

namespace {

// Matches the patterns of Lua 5.1, with a limit on steps and on recursion.
//
// Lua's own matcher has neither: a pattern such as `(.-)(.-)(.-)(.-)x` runs for hours in one
// instruction. Source: Lua 5.1 Reference Manual, section 5.4.1.

class text_matcher {
public:
  enum class capture_kind : std::uint8_t { open, text, position };

  struct capture {
    capture_kind kind;
    std::size_t begin;
    std::size_t end;
  };

  /// @param pattern ends at its first zero byte. A leading `^` has no meaning here.
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): captures are set before their use.
  text_matcher(std::string_view text, std::string_view pattern)
      : text_{text}, pattern_{pattern.substr(0, pattern.find('\0'))} {}

  /// Returns the end of the match that begins at `begin`. None if there is no match, if the pattern
  /// is wrong, or if `steps()` exceeds `steps_max`.
  [[nodiscard]] std::optional<std::size_t>
  match_at(std::size_t begin, std::uint64_t steps_max);

  // The results of the last `match_at`:
  [[nodiscard]] std::span<const capture> captures() const {
    return {captures_.data(), capture_count_};
  }
  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  /// What is wrong with the pattern, in the words of Lua; or null.
  [[nodiscard]] const char* failure() const { return failure_; }

private:
  static constexpr auto no_match = std::string_view::npos;

  // These take a position in the text and one in the pattern, and return one in the text.
  [[nodiscard]] std::size_t descend(std::size_t at, std::size_t item);
  [[nodiscard]] std::size_t match_items(std::size_t at, std::size_t item);
  [[nodiscard]] std::size_t open_capture(std::size_t at, std::size_t item);
  [[nodiscard]] std::size_t close_capture(std::size_t at, std::size_t item);
  [[nodiscard]] std::size_t longest(std::size_t at, std::size_t item, std::size_t end);
  [[nodiscard]] std::size_t shortest(std::size_t at, std::size_t item, std::size_t end);

  // These also move `item` behind what they have matched.
  [[nodiscard]] std::size_t balanced(std::size_t at, std::size_t& item);
  [[nodiscard]] std::size_t frontier(std::size_t at, std::size_t& item);
  [[nodiscard]] std::size_t repeated(std::size_t at, std::size_t& item);

  /// Returns the end of the character class that begins at `item`.
  [[nodiscard]] std::size_t end_of_class(std::size_t item);
  [[nodiscard]] bool accepts(std::size_t at, std::size_t item, std::size_t end);
  [[nodiscard]] bool set_has(char x, std::size_t item, std::size_t end);

  [[nodiscard]] char symbol(std::size_t item) const {
    return item < pattern_.size() ? pattern_[item] : '\0';
  }
  [[nodiscard]] bool has_failed() const {
    return failure_ != nullptr || steps_ > steps_max_;
  }
  [[nodiscard]] std::size_t refuse(const char* why) {
    failure_ = why;
    return no_match;
  }

  std::string_view text_;
  std::string_view pattern_;
  std::array<capture, 32> captures_;
  std::size_t capture_count_ = 0;
  std::uint64_t steps_ = 0;
  std::uint64_t steps_max_ = 0;
  int depth_ = 0;
  const char* failure_ = nullptr;
};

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

/// A pattern and a text, and the last match between them.
class pattern_search {
public:
  pattern_search(lua_State* in, std::string_view text, std::string_view pattern)
      : in_{in}, text_{text}, matcher_{text, pattern} {
    charge(in, 10 + pattern.size() / 32);
  }

  [[nodiscard]] bool matches_at(std::size_t at) {
    constexpr auto quick_steps_max = std::uint64_t{200'000};
    auto found = matcher_.match_at(at, quick_steps_max);
    if (matcher_.steps() >= quick_steps_max) { // The matcher cannot pause.
      announce(in_, script_work_max);
      found = matcher_.match_at(at, script_work_max);
    }
    charge(in_, matcher_.steps() + 1);
    if (matcher_.failure() != nullptr)
      fail_with(in_, matcher_.failure());
    begin_ = at;
    end_ = found.value_or(at);
    return found.has_value();
  }

  [[nodiscard]] bool matches_from(std::size_t at) {
    for (; at <= text_.size(); ++at)
      if (matches_at(at))
        return true;
    return false;
  }

  [[nodiscard]] std::size_t begin() const { return begin_; }
  [[nodiscard]] std::size_t end() const { return end_; }
  [[nodiscard]] std::string_view whole() const {
    return text_.substr(begin_, end_ - begin_);
  }
  [[nodiscard]] bool has_captures() const { return !matcher_.captures().empty(); }

  /// Without captures, the whole match counts as the first one.
  void push_capture(std::size_t index) const {
    if (index == 0 && !has_captures()) {
      push_text(in_, whole());
      return;
    }
    if (index >= matcher_.captures().size())
      fail_with(in_, "invalid capture index");
    const auto& x = matcher_.captures()[index];
    if (x.kind == text_matcher::capture_kind::open)
      fail_with(in_, "unfinished capture");
    if (x.kind == text_matcher::capture_kind::position)
      lua_pushinteger(in_, static_cast<lua_Integer>(x.begin + 1));
    else
      push_text(in_, text_.substr(x.begin, x.end - x.begin));
  }

  /// Returns how many values it has pushed.
  [[nodiscard]] int push_captures() const {
    const auto count = std::max(matcher_.captures().size(), std::size_t{1});
    luaL_checkstack(in_, static_cast<int>(count), "too many captures");
    for (std::size_t i = 0; i < count; ++i)
      push_capture(i);
    return static_cast<int>(count);
  }

private:
  lua_State* in_;
  std::string_view text_;
  text_matcher matcher_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

bool take_anchor(std::string_view& pattern) {
  const auto result = pattern.starts_with('^');
  pattern.remove_prefix(result ? 1 : 0);
  return result;
}

std::size_t search_begin(lua_State* in, std::string_view text) {
  const auto size = static_cast<lua_Integer>(text.size());
  const auto wanted = luaL_optinteger(in, 3, 1);
  const auto position = wanted < 0 ? size + wanted + 1 : wanted;
  return static_cast<std::size_t>(std::clamp(position, lua_Integer{1}, size + 1) - 1);
}

int push_range(lua_State* in, std::size_t begin, std::size_t end) {
  lua_pushinteger(in, static_cast<lua_Integer>(begin + 1));
  lua_pushinteger(in, static_cast<lua_Integer>(end));
  return 2;
}

int push_no_match(lua_State* in) {
  lua_pushnil(in);
  return 1;
}

int find_plain_text(lua_State* in, std::string_view text, std::string_view wanted) {
  const auto begin = search_begin(in, text);
  // Unlike `find`, this takes linear time.
  const auto* found = static_cast<const char*>(
    memmem(text.data() + begin, text.size() - begin, wanted.data(), wanted.size()));
  const auto at
    = found != nullptr ? static_cast<std::size_t>(found - text.data()) : text.size();
  charge(in, (at - begin + wanted.size()) / 16);
  return found != nullptr ? push_range(in, at, at + wanted.size()) : push_no_match(in);
}

int search_pattern(lua_State* in, bool tells_range) {
  const auto text = text_argument(in, 1);
  auto pattern = text_argument(in, 2);
  if (
    tells_range
    && (lua_toboolean(in, 4) != 0 || std::strpbrk(pattern.data(), "^$*+?.([%-") == nullptr))
    return find_plain_text(in, text, pattern);
  const auto begin = search_begin(in, text);
  const auto is_anchored = take_anchor(pattern);
  auto search = pattern_search{in, text, pattern};
  if (!(is_anchored ? search.matches_at(begin) : search.matches_from(begin)))
    return push_no_match(in);
  if (!tells_range)
    return search.push_captures();
  const auto count = push_range(in, search.begin(), search.end());
  return count + (search.has_captures() ? search.push_captures() : 0);
}

int string_find(lua_State* in) { return search_pattern(in, true); }
int string_match(lua_State* in) { return search_pattern(in, false); }

/// Its upvalues are the text, the pattern, and where to go on.
int next_match(lua_State* in) {
  const auto text = text_at(in, lua_upvalueindex(1));
  auto search = pattern_search{in, text, text_at(in, lua_upvalueindex(2))};
  if (!search.matches_from(
        static_cast<std::size_t>(lua_tointeger(in, lua_upvalueindex(3)))))
    return 0;
  lua_pushinteger(
    in, static_cast<lua_Integer>(std::max(search.end(), search.begin() + 1)));
  lua_replace(in, lua_upvalueindex(3));
  return search.push_captures();
}

int string_gmatch(lua_State* in) {
  luaL_checkstring(in, 1);
  luaL_checkstring(in, 2);
  lua_settop(in, 2);
  lua_pushinteger(in, 0);
  lua_pushcclosure(in, next_match, 3);
  return 1;
}

void add_piece(lua_State* in, luaL_Buffer& out, std::string_view piece) {
  charge(in, piece.size() / 4);
  luaL_addlstring(&out, piece.data(), piece.size());
}

void add_template(lua_State* in, const pattern_search& found, luaL_Buffer& out) {
  const auto form = text_at(in, 3);
  charge(in, form.size());
  for (std::size_t i = 0; i < form.size(); ++i) {
    const auto is_escape = form[i] == '%';
    i += is_escape ? 1 : 0;
    const auto x = i < form.size() ? form[i] : '\0';
    if (!is_escape || x < '0' || x > '9') {
      luaL_addlstring(&out, &x, 1);
    } else if (x == '0') {
      add_piece(in, out, found.whole());
    } else {
      found.push_capture(static_cast<std::size_t>(x - '1'));
      charge(in, 4 + lua_objlen(in, -1) / 16);
      luaL_addvalue(&out);
    }
  }
}

void add_replacement(lua_State* in, const pattern_search& found, luaL_Buffer& out) {
  if (lua_isstring(in, 3) != 0) {
    add_template(in, found, out);
    return;
  }
  if (lua_isfunction(in, 3)) {
    lua_pushvalue(in, 3);
    lua_call(in, found.push_captures(), 1);
  } else {
    found.push_capture(0);
    lua_gettable(in, 3);
  }
  if (lua_toboolean(in, -1) == 0) {
    lua_pop(in, 1);
    push_text(in, found.whole());
  } else if (lua_isstring(in, -1) == 0) {
    fail_with(in, fmt::format("invalid replacement value (a {})", luaL_typename(in, -1)));
  }
  charge(in, 10 + lua_objlen(in, -1) / 16);
  luaL_addvalue(&out);
}

int string_gsub(lua_State* in) {
  const auto text = text_argument(in, 1);
  auto pattern = text_argument(in, 2);
  const auto count_max = luaL_optint(in, 4, static_cast<int>(text.size() + 1));
  luaL_argcheck(
    in, lua_isstring(in, 3) != 0 || lua_isfunction(in, 3) || lua_istable(in, 3), 3,
    "string/function/table expected");
  const auto is_anchored = take_anchor(pattern);
  auto search = pattern_search{in, text, pattern};
  luaL_Buffer out; // Braces would fill its memory with zeros.
  luaL_buffinit(in, &out);
  auto count = 0;
  auto copied = std::size_t{0};
  for (auto at = std::size_t{0}; count < count_max && at <= text.size();) {
    if (!(is_anchored ? search.matches_at(at) : search.matches_from(at)))
      break;
    ++count;
    add_piece(in, out, text.substr(copied, search.begin() - copied));
    add_replacement(in, search, out);
    copied = search.end();
    at = is_anchored ? text.size() + 1 : std::max(search.end(), search.begin() + 1);
  }
  add_piece(in, out, text.substr(copied));
  luaL_pushresult(&out);
  lua_pushinteger(in, count);
  return 2;
}

int string_rep(lua_State* in) {
  const auto piece = text_argument(in, 1);
  const auto count = std::max(luaL_checkint(in, 2), 0);
  const auto size = piece.size() * static_cast<std::size_t>(count);
  check_room(in, size);
  charge(in, size / 32);
  auto result = std::string{size > 0 ? piece : ""};
  result.reserve(size);
  while (result.size() < size)
    result.append(result, 0, size - result.size());
  push_text(in, result);
  return 1;
}

} // namespace

void limit_string_library(lua_State* in) {
  static constexpr auto replaced = std::to_array<luaL_Reg>(
    {{"find", string_find},
     {"gfind", string_gmatch},
     {"gmatch", string_gmatch},
     {"gsub", string_gsub},
     {"match", string_match},
     {"rep", string_rep}});
  add_functions(in, replaced);
}

} // namespace troupe::router::redis::lua
