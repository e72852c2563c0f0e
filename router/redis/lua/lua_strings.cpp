// The functions of `string` whose time is not bounded by the size of their arguments.
// Source: Lua 5.1 Reference Manual, section 5.4.
#include "router/redis/lua/lua_libraries.hpp"
#include "router/redis/lua/text_matcher.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>

#include <fmt/format.h>

namespace troupe::router::redis::lua {

namespace {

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
    if (matcher_.trouble() != nullptr)
      fail_with(in_, matcher_.trouble());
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
