// Converts replies to values of Lua and back.
// Source: Redis Lua API reference, "Data type conversion".
#include "actors/base/text.hpp"
#include "router/redis/lua/lua_run.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

namespace troupe::router::redis::lua {

namespace {

/// Replaces the value on top of the stack by `{name = value}`.
void wrap_in_table(lua_State* in, const char* name) {
  lua_createtable(in, 0, 1);
  lua_insert(in, -2);
  lua_setfield(in, -2, name);
}

class reply_reader {
public:
  reply_reader(lua_State* in, std::string_view reply) : in_{in}, rest_{reply} {}

  void push_next() {
    luaL_checkstack(in_, 4, "reply is nested too deeply");
    const auto end = rest_.find('\r');
    const auto type = rest_.front();
    const auto line = rest_.substr(1, end - 1);
    rest_.remove_prefix(end + 2);
    switch (type) {
      case ':':
        lua_pushnumber(in_, static_cast<double>(parse_integer(line).value_or(0)));
        break;
      case '+':
        push_text(in_, line);
        wrap_in_table(in_, "ok");
        break;
      case '-':
        push_error_table(in_, line);
        break;
      case '_':
        lua_pushnil(in_);
        break;
      case '#':
        lua_pushboolean(in_, line == "t" ? 1 : 0);
        break;
      case ',':
        lua_pushnumber(
          in_, std::strtod(line.data(), nullptr)); // It ends at the line's end.
        wrap_in_table(in_, "double");
        break;
      case '(':
        push_text(in_, line);
        wrap_in_table(in_, "big_number");
        break;
      default:
        push_counted(type, parse_integer(line).value_or(-1));
    }
  }

private:
  void push_counted(char type, std::int64_t count) {
    if (count < 0) {
      lua_pushboolean(in_, 0);
    } else if (type == '$' || type == '=') {
      const auto text = rest_.substr(0, static_cast<std::size_t>(count));
      rest_.remove_prefix(text.size() + 2);
      if (type == '$')
        push_text(in_, text);
      else
        push_verbatim(text);
    } else if (type == '%' || type == '~') {
      push_pairs(type == '%', count);
    } else {
      lua_createtable(in_, static_cast<int>(count), 0);
      for (auto i = 1; i <= count; ++i) {
        push_next();
        lua_rawseti(in_, -2, i);
      }
    }
  }

  void push_verbatim(std::string_view text) {
    lua_newtable(in_);
    push_text(in_, text.substr(4));
    lua_setfield(in_, -2, "string");
    push_text(in_, text.substr(0, 3));
    lua_setfield(in_, -2, "format");
    wrap_in_table(in_, "verbatim_string");
  }

  void push_pairs(bool is_map, std::int64_t count) {
    lua_newtable(in_);
    for (; count > 0; --count) {
      push_next();
      if (is_map)
        push_next();
      else
        lua_pushboolean(in_, 1);
      lua_rawset(in_, -3);
    }
    wrap_in_table(in_, is_map ? "map" : "set");
  }

  lua_State* in_;
  std::string_view rest_;
};

/// No metatable takes part, so no code of the script runs.
class reply_writer {
public:
  reply_writer(lua_State* in, const script_request& to, std::string& out)
      : in_{in}, to_{to}, out_{out} {}

  void pop_value(int depth) {
    charge(in_, 8);
    switch (lua_type(in_, -1)) {
      case LUA_TSTRING:
        put_bulk(out_, text_at(in_, -1));
        break;
      case LUA_TNUMBER:
        put_integer(out_, to_integer(lua_tonumber(in_, -1)));
        break;
      case LUA_TBOOLEAN:
        write_boolean(lua_toboolean(in_, -1) != 0);
        break;
      case LUA_TTABLE:
        if (depth == nesting_max || lua_checkstack(in_, 6) == 0)
          put_error(out_, "ERR reached lua stack limit");
        else
          write_table(depth);
        break;
      default:
        put_null(out_, to_.protocol);
    }
    lua_pop(in_, 1);
    if (out_.size() > to_.reply_bytes_max)
      stop_script(in_, script_stop::reply_size);
  }

private:
  [[nodiscard]] bool is_resp3() const { return to_.protocol == resp_version::three; }

  void write_boolean(bool x) {
    if (run_of(in_).protocol == resp_version::three && is_resp3())
      out_ += x ? "#t\r\n" : "#f\r\n";
    else if (run_of(in_).protocol == resp_version::three || x)
      put_integer(out_, x ? 1 : 0);
    else
      put_null(out_, to_.protocol);
  }

  /// Pushes the field only if it has this type.
  [[nodiscard]] bool has_field(int table, const char* name, int type) {
    lua_pushstring(in_, name);
    lua_rawget(in_, table);
    if (lua_type(in_, -1) == type)
      return true;
    lua_pop(in_, 1);
    return false;
  }

  void write_table(int depth) {
    const auto table = lua_gettop(in_);
    if (has_field(table, "err", LUA_TSTRING)) {
      const auto text = std::string_view{lua_tostring(in_, -1)};
      put_error(out_, text.substr(0, text.find_last_not_of("\r\n") + 1));
    } else if (has_field(table, "ok", LUA_TSTRING)) {
      put_simple(out_, lua_tostring(in_, -1));
    } else if (has_field(table, "double", LUA_TNUMBER)) {
      put_double(out_, to_.protocol, lua_tonumber(in_, -1));
    } else if (has_field(table, "big_number", LUA_TSTRING)) {
      write_big_number(std::string{text_at(in_, -1)});
    } else if (
      has_field(table, "verbatim_string", LUA_TTABLE)
      && has_field(table + 1, "format", LUA_TSTRING)
      && has_field(table + 1, "string", LUA_TSTRING)) {
      write_verbatim(lua_tostring(in_, -2), text_at(in_, -1));
    } else if (has_field(table, "map", LUA_TTABLE)) {
      write_pairs(true, depth);
    } else if (has_field(table, "set", LUA_TTABLE)) {
      write_pairs(false, depth);
    } else {
      write_array(table, depth);
    }
    lua_settop(in_, table);
  }

  void write_big_number(std::string digits) {
    std::ranges::replace_if(
      digits, [](char x) { return x == '\r' || x == '\n'; }, ' ');
    if (is_resp3())
      out_.append("(").append(digits).append("\r\n");
    else
      put_bulk(out_, digits);
  }

  void write_verbatim(std::string format, std::string_view text) {
    format.resize(3, ' ');
    if (is_resp3())
      out_ += fmt::format("={}\r\n{}:{}\r\n", text.size() + 4, format, text);
    else
      put_bulk(out_, text);
  }

  void write_pairs(bool is_map, int depth) {
    const auto table = lua_gettop(in_);
    auto count = std::size_t{0};
    for (lua_pushnil(in_); lua_next(in_, table) != 0; lua_pop(in_, 1))
      ++count;
    charge(in_, count);
    (is_map ? put_map : put_set)(out_, to_.protocol, count);
    for (lua_pushnil(in_); lua_next(in_, table) != 0;) {
      lua_pushvalue(in_, -2);
      pop_value(depth + 1);
      if (is_map)
        pop_value(depth + 1);
      else
        lua_pop(in_, 1);
    }
  }

  void write_array(int table, int depth) {
    auto count = 0;
    for (lua_rawgeti(in_, table, 1); !lua_isnil(in_, -1);
         lua_rawgeti(in_, table, ++count + 1))
      lua_pop(in_, 1);
    lua_pop(in_, 1);
    charge(in_, static_cast<std::uint64_t>(count));
    put_array(out_, static_cast<std::size_t>(count));
    for (auto i = 1; i <= count; ++i) {
      lua_rawgeti(in_, table, i);
      pop_value(depth + 1);
    }
  }

  lua_State* in_;
  const script_request& to_;
  std::string& out_;
};

} // namespace

void push_error_table(lua_State* in, std::string_view text) {
  const auto space = text.find(' ');
  const auto has_code = space != std::string_view::npos;
  push_text(
    in, fmt::format(
          "{} {}", has_code ? text.substr(0, space) : "ERR",
          trimmed(has_code ? text.substr(space + 1) : text, "\r\n")));
  wrap_in_table(in, "err");
}

void push_reply(lua_State* in, std::string_view reply) {
  reply_reader{in, reply}.push_next();
}

void pop_reply(lua_State* in, const script_request& to, std::string& out) {
  reply_writer{in, to, out}.pop_value(0);
}

} // namespace troupe::router::redis::lua
