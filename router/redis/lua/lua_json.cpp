// The library `cjson`, and its writer. Source: Lua CJSON 2.1.0 Manual.
#include "actors/base/text.hpp"
#include "router/redis/lua/lua_run.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <iterator>
#include <limits>
#include <new>
#include <optional>

#include <fmt/format.h>

namespace troupe::router::redis::lua {

namespace {

class json_writer {
public:
  json_writer(lua_State* in, const json_settings& settings)
      : in_{in}, settings_{settings} {}

  [[nodiscard]] std::string_view text() const { return out_; }

  /// Writes the value on top of the stack.
  void write_value(int depth) {
    charge(in_, 10);
    const auto type = lua_type(in_, -1);
    if (type == LUA_TSTRING)
      write_text(text_at(in_, -1));
    else if (type == LUA_TNUMBER)
      write_number(lua_tonumber(in_, -1));
    else if (type == LUA_TBOOLEAN)
      out_ += lua_toboolean(in_, -1) != 0 ? "true" : "false";
    else if (type == LUA_TTABLE)
      write_table(depth + 1);
    else if (
      type == LUA_TNIL || type == LUA_TLIGHTUSERDATA) // Scripts have only `cjson.null`.
      out_ += "null";
    else
      refuse(type, "type not supported");
    check_room(in_, out_.size());
  }

private:
  [[noreturn]] void refuse(int type, std::string_view why) const {
    fail_with(in_, fmt::format("Cannot serialise {}: {}", lua_typename(in_, type), why));
  }

  void write_text(std::string_view text) {
    constexpr auto escaped = std::string_view{"\"\\/\b\f\n\r\t"};
    constexpr auto letters = std::string_view{"\"\\/bfnrt"};
    charge(in_, text.size() / 2);
    out_ += '"';
    for (const auto x : text) {
      const auto code = static_cast<unsigned char>(x);
      if (code >= ' ' && code != 0x7f && x != '"' && x != '\\' && x != '/') {
        out_ += x;
        continue;
      }
      charge(in_, 8);
      if (const auto found = escaped.find(x); found != std::string_view::npos)
        out_.append("\\").append(1, letters[found]);
      else
        fmt::format_to(std::back_inserter(out_), "\\u{:04x}", code);
    }
    out_ += '"';
  }

  void write_number(double x) {
    charge(in_, 20);
    if (!std::isfinite(x) && settings_.encodes_invalid_numbers == 0)
      refuse(LUA_TNUMBER, "must not be NaN or Inf");
    if (!std::isfinite(x) && settings_.encodes_invalid_numbers == 2)
      out_ += "null";
    else if (std::isnan(x))
      out_ += "nan";
    else
      fmt::format_to(std::back_inserter(out_), "{:.{}g}", x, settings_.precision);
  }

  /// Returns none for a table that is written as an object.
  [[nodiscard]] std::optional<int> array_size() const {
    auto highest = 0.0;
    auto count = 0.0;
    for (lua_pushnil(in_); lua_next(in_, -2) != 0; lua_pop(in_, 1), ++count) {
      const auto key = lua_type(in_, -2) == LUA_TNUMBER ? lua_tonumber(in_, -2) : 0;
      if (key < 1 || key != std::floor(key) || key > std::numeric_limits<int>::max()) {
        lua_pop(in_, 2);
        return std::nullopt;
      }
      highest = std::max(highest, key);
    }
    const auto is_sparse = settings_.sparse_ratio > 0 && highest > settings_.sparse_safe
                           && highest > count * settings_.sparse_ratio;
    if (is_sparse && settings_.converts_sparse == 0)
      refuse(LUA_TTABLE, "excessively sparse array");
    if (is_sparse || count == 0)
      return std::nullopt;
    return static_cast<int>(highest);
  }

  void write_table(int depth) {
    if (
      depth > std::min(settings_.encode_depth_max, nesting_max)
      || lua_checkstack(in_, 3) == 0)
      fail_with(in_, fmt::format("Cannot serialise, excessive nesting ({})", depth));
    if (const auto size = array_size()) {
      for (auto i = 0; i < *size; ++i) {
        out_ += i == 0 ? '[' : ',';
        lua_rawgeti(in_, -1, i + 1);
        write_value(depth);
        lua_pop(in_, 1);
      }
      out_ += ']';
      return;
    }
    out_ += '{';
    const auto begin = out_.size();
    for (lua_pushnil(in_); lua_next(in_, -2) != 0; lua_pop(in_, 1)) {
      out_ += out_.size() > begin ? "," : "";
      write_key();
      write_value(depth);
    }
    out_ += '}';
  }

  void write_key() {
    const auto type = lua_type(in_, -2);
    if (type == LUA_TSTRING) {
      write_text(text_at(in_, -2));
    } else if (type == LUA_TNUMBER) {
      out_ += '"';
      write_number(lua_tonumber(in_, -2));
      out_ += '"';
    } else {
      refuse(type, "table key must be a number or string");
    }
    out_ += ':';
  }

  lua_State* in_;
  const json_settings& settings_;
  std::string out_;
};

/// The upvalue of each function has the settings of a `cjson.new()`, or is nil.
json_settings& json_settings_of(lua_State* in) {
  auto* own = static_cast<json_settings*>(lua_touserdata(in, lua_upvalueindex(1)));
  return own != nullptr ? *own : run_of(in).json;
}

int json_encode(lua_State* in) {
  luaL_argcheck(in, lua_gettop(in) == 1, 1, "expected 1 argument");
  auto writer = json_writer{in, json_settings_of(in)};
  writer.write_value(0);
  push_text(in, writer.text());
  return 1;
}

int json_decode(lua_State* in) {
  luaL_argcheck(in, lua_gettop(in) == 1, 1, "expected 1 argument");
  push_json(in, text_argument(in, 1), json_settings_of(in));
  return 1;
}

// -- settings: each function changes those that it has arguments for, and returns all of its own

constexpr auto any_count = std::numeric_limits<int>::max();

void expect_arguments(lua_State* in, int count) {
  luaL_argcheck(in, lua_gettop(in) <= count, count + 1, "found too many arguments");
  lua_settop(in, count);
}

void exchange_number(lua_State* in, int index, int& setting, int low, int high) {
  if (!lua_isnil(in, index)) {
    const auto wanted = luaL_checkinteger(in, index);
    if (wanted < low || wanted > high)
      luaL_argerror(
        in, 1, lua_pushfstring(in, "expected integer between %d and %d", low, high));
    setting = static_cast<int>(wanted);
  }
  lua_pushinteger(in, setting);
}

void exchange_switch(lua_State* in, int& setting, bool may_be_null) {
  const auto names
    = std::to_array<const char*>({"off", "on", may_be_null ? "null" : nullptr, nullptr});
  if (lua_isboolean(in, 1))
    setting = lua_toboolean(in, 1);
  else if (!lua_isnil(in, 1))
    setting = luaL_checkoption(in, 1, nullptr, names.data());
  if (setting == 2)
    lua_pushliteral(in, "null");
  else
    lua_pushboolean(in, setting);
}

template <int json_settings::*Setting, int High>
int json_number_setting(lua_State* in) {
  expect_arguments(in, 1);
  exchange_number(in, 1, json_settings_of(in).*Setting, 1, High);
  return 1;
}

template <int json_settings::*Setting, bool MayBeNull = false>
int json_switch_setting(lua_State* in) {
  expect_arguments(in, 1);
  exchange_switch(in, json_settings_of(in).*Setting, MayBeNull);
  return 1;
}

int json_sparse_settings(lua_State* in) {
  expect_arguments(in, 3);
  auto& settings = json_settings_of(in);
  exchange_switch(in, settings.converts_sparse, false);
  exchange_number(in, 2, settings.sparse_ratio, 0, any_count);
  exchange_number(in, 3, settings.sparse_safe, 0, any_count);
  return 3;
}

int json_new(lua_State* in);

/// Replaces the upvalue on top of the stack by the table of the library.
void make_json_library(lua_State* in) {
  using s = json_settings;
  static constexpr auto functions = std::to_array<luaL_Reg>(
    {{"decode", json_decode},
     {"decode_invalid_numbers", json_switch_setting<&s::decodes_invalid_numbers>},
     {"decode_max_depth", json_number_setting<&s::decode_depth_max, any_count>},
     {"encode", json_encode},
     {"encode_invalid_numbers", json_switch_setting<&s::encodes_invalid_numbers, true>},
     {"encode_keep_buffer", json_switch_setting<&s::keeps_buffer>},
     {"encode_max_depth", json_number_setting<&s::encode_depth_max, any_count>},
     {"encode_number_precision", json_number_setting<&s::precision, 14>},
     {"encode_sparse_array", json_sparse_settings},
     {"new", json_new}});
  lua_newtable(in);
  for (const auto& x : functions) {
    lua_pushvalue(in, -2);
    lua_pushcclosure(in, x.func, 1);
    lua_setfield(in, -2, x.name);
  }
  lua_pushlightuserdata(in, nullptr);
  lua_setfield(in, -2, "null");
  lua_pushliteral(in, "cjson");
  lua_setfield(in, -2, "_NAME");
  lua_pushliteral(in, "2.1.0");
  lua_setfield(in, -2, "_VERSION");
  lua_remove(in, -2);
}

int json_new(lua_State* in) {
  new (lua_newuserdata(in, sizeof(json_settings))) json_settings{};
  make_json_library(in);
  return 1;
}

} // namespace

void push_json_library(lua_State* in) {
  lua_pushnil(in);
  make_json_library(in);
}

// -- `cjson.decode`, with the errors of Lua CJSON 2.1.0. Source: RFC 8259.

namespace {

enum class json_token : std::uint8_t {
  object_begin,
  object_end,
  array_begin,
  array_end,
  colon,
  comma,
  string,
  number,
  boolean,
  null,
  end,
  wrong
};

constexpr auto json_signs = std::string_view{"{}[]:,"}; // In the order of their tokens.
constexpr auto json_token_names = std::to_array<std::string_view>(
  {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END", "T_COLON", "T_COMMA",
   "T_STRING", "T_NUMBER", "T_BOOLEAN", "T_NULL", "T_END"});

void append_utf8(std::string& out, std::uint32_t code) {
  const auto more = code < 0x80 ? 0U : code < 0x800 ? 1U : code < 0x10000 ? 2U : 3U;
  const auto lead = more == 0 ? 0U : 0xff00U >> (more + 1);
  out += static_cast<char>(lead | code >> (6 * more));
  for (auto i = more; i-- > 0;)
    out += static_cast<char>(0x80U | (code >> (6 * i) & 0x3fU));
}

class json_reader {
public:
  json_reader(lua_State* in, std::string_view text, const json_settings& settings)
      : in_{in}, text_{text}, settings_{settings} {}

  void push_all() {
    advance();
    push_value(0);
    advance();
    expect(json_token::end, "the end");
  }

private:
  [[nodiscard]] char peek(std::size_t ahead = 0) const {
    return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0';
  }

  [[noreturn]] void refuse(std::string_view wanted) const {
    fail_with(
      in_, fmt::format(
             "Expected {} but found {} at character {}", wanted,
             token_ == json_token::wrong
               ? failure_
               : json_token_names.at(static_cast<std::size_t>(token_)),
             begin_ + 1));
  }

  void expect(json_token x, std::string_view wanted) const {
    if (token_ != x)
      refuse(wanted);
  }

  [[nodiscard]] json_token wrong(std::string_view why) {
    failure_ = why;
    begin_ = at_;
    return json_token::wrong;
  }

  void advance() {
    at_ = std::min(text_.find_first_not_of(" \t\n\r", at_), text_.size());
    begin_ = at_;
    token_ = read_token();
    charge(in_, 8);
  }

  [[nodiscard]] bool take_word(std::string_view word) {
    const auto is_there = text_.substr(at_).starts_with(word);
    at_ += is_there ? word.size() : 0;
    return is_there;
  }

  [[nodiscard]] json_token read_token() {
    const auto first = peek();
    if (first == '\0')
      return json_token::end;
    if (first == '"')
      return read_string();
    if (const auto sign = json_signs.find(first); sign != std::string_view::npos) {
      ++at_;
      return static_cast<json_token>(sign);
    }
    if (take_word("null"))
      return json_token::null;
    if (take_word("true") || take_word("false"))
      return json_token::boolean;
    const auto is_invalid = is_invalid_number();
    if (first == '-' || is_digit(first))
      return is_invalid && settings_.decodes_invalid_numbers == 0
               ? wrong("invalid number")
               : read_number();
    return is_invalid && settings_.decodes_invalid_numbers != 0 ? read_number()
                                                                : wrong("invalid token");
  }

  /// Whether `strtod` reads something here that JSON does not have.
  [[nodiscard]] bool is_invalid_number() const {
    const auto sign_size = peek() == '-' ? 1U : 0U;
    auto word = std::string{};
    for (auto i = 0U; i < 3; ++i)
      word += static_cast<char>(peek(sign_size + i) | 0x20); // In lower case.
    const auto second = peek(sign_size + 1);
    return peek() == '+' || word == "inf" || word == "nan"
           || (peek(sign_size) == '0' && (word[1] == 'x' || is_digit(second)));
  }

  [[nodiscard]] json_token read_number() {
    const auto* begin = text_.data() + at_;
    char* end = nullptr;
    number_ = std::strtod(begin, &end);
    at_ += static_cast<std::size_t>(end - begin);
    return end != begin ? json_token::number : wrong("invalid number");
  }

  [[nodiscard]] json_token read_string() {
    constexpr auto letters = std::string_view{"\"\\/bfnrt"};
    constexpr auto escaped = std::string_view{"\"\\/\b\f\n\r\t"};
    string_.clear();
    for (++at_; peek() != '"';) {
      if (peek() == '\0')
        return wrong("unexpected end of string");
      if (peek() != '\\') {
        string_ += text_[at_++];
      } else if (peek(1) == 'u') {
        if (!read_unicode())
          return wrong("invalid unicode escape code");
      } else if (const auto found = letters.find(peek(1));
                 found != std::string_view::npos) {
        string_ += escaped[found];
        at_ += 2;
      } else {
        return wrong("invalid escape code");
      }
    }
    ++at_;
    return json_token::string;
  }

  /// Reads `\u` and four digits.
  [[nodiscard]] std::optional<std::uint32_t> code_unit_at(std::size_t at) const {
    const auto escape = text_.substr(at, 6);
    if (escape.size() < 6 || !escape.starts_with("\\u"))
      return std::nullopt;
    return parse_number<std::uint32_t>(escape.substr(2), 16);
  }

  [[nodiscard]] bool read_unicode() {
    const auto is_surrogate
      = [](std::uint32_t x, std::uint32_t first) { return (x & 0xfc00U) == first; };
    auto code = code_unit_at(at_);
    if (!code || is_surrogate(*code, 0xdc00))
      return false;
    if (is_surrogate(*code, 0xd800)) {
      const auto low = code_unit_at(at_ + 6);
      if (!low || !is_surrogate(*low, 0xdc00))
        return false;
      code = 0x10000 + ((*code & 0x3ffU) << 10U | (*low & 0x3ffU));
      at_ += 6;
    }
    at_ += 6;
    append_utf8(string_, *code);
    return true;
  }

  void push_value(int depth) {
    switch (token_) {
      case json_token::string:
        push_text(in_, string_);
        break;
      case json_token::number:
        lua_pushnumber(in_, number_);
        break;
      case json_token::boolean:
        lua_pushboolean(in_, text_[begin_] == 't' ? 1 : 0);
        break;
      case json_token::null:
        lua_pushlightuserdata(in_, nullptr);
        break;
      case json_token::object_begin:
      case json_token::array_begin:
        push_table(token_ == json_token::object_begin, depth + 1);
        break;
      default:
        refuse("value");
    }
  }

  void push_table(bool is_object, int depth) {
    if (
      depth > std::min(settings_.decode_depth_max, nesting_max)
      || lua_checkstack(in_, 3) == 0)
      fail_with(
        in_, fmt::format(
               "Found too many nested data structures ({}) at character {}", depth, at_));
    const auto last = is_object ? json_token::object_end : json_token::array_end;
    lua_newtable(in_);
    advance();
    if (token_ == last)
      return;
    for (auto index = 1;; ++index) {
      if (is_object) {
        read_member(depth);
      } else {
        push_value(depth);
        lua_rawseti(in_, -2, index);
      }
      advance();
      if (token_ == last)
        return;
      expect(json_token::comma, is_object ? "comma or object end" : "comma or array end");
      advance();
    }
  }

  void read_member(int depth) {
    expect(json_token::string, "object key string");
    push_text(in_, string_);
    advance();
    expect(json_token::colon, "colon");
    advance();
    push_value(depth);
    lua_rawset(in_, -3);
  }

  lua_State* in_;
  std::string_view text_;
  const json_settings& settings_;
  std::size_t at_ = 0;

  // The last token.
  json_token token_ = json_token::end;
  std::size_t begin_ = 0;
  std::string string_;
  double number_ = 0;
  std::string_view failure_;
};

} // namespace

void push_json(lua_State* in, std::string_view text, const json_settings& settings) {
  if (text.size() >= 2 && (text[0] == '\0' || text[1] == '\0'))
    fail_with(in, "JSON parser does not support UTF-16 or UTF-32");
  charge(in, text.size() / 2);
  json_reader{in, text, settings}.push_all();
}

} // namespace troupe::router::redis::lua
