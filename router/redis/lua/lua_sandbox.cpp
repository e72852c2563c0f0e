// Debian's Lua has no read-only tables. So scripts see views: empty tables, whose metatable reads
// from the real one and refuses to write. The functions that bypass metatables know about views.
#include "router/redis/lua/lua_run.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>

#include <fmt/format.h>

namespace troupe::router::redis::lua {

namespace {

constexpr auto read_only_error = "Attempt to modify a readonly table";

/// Its address is the key under which the metatable of a view has the real table.
char view_mark = 0; // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

/// Pushes the real table if the first argument is a view.
bool push_viewed(lua_State* in) {
  if (!lua_istable(in, 1) || lua_getmetatable(in, 1) == 0)
    return false;
  lua_pushlightuserdata(in, &view_mark);
  lua_rawget(in, -2);
  lua_remove(in, -2);
  if (!lua_isnil(in, -1))
    return true;
  lua_pop(in, 1);
  return false;
}

int refuse_write(lua_State* in) { fail_with(in, read_only_error); }

int refuse_global(lua_State* in) {
  if (lua_isstring(in, 2) == 0)
    fail_with(in, "Second argument to luaProtectedTableError must be a string or number");
  fail_with(
    in, fmt::format(
          "Script attempted to access nonexistent global variable '{}'",
          lua_tostring(in, 2)));
}

/// Replaces the table on top of the stack by its view.
/// @param shown_metatable index of what `getmetatable` returns for it; 0: the view itself
void make_view(lua_State* in, int shown_metatable) {
  const auto real = lua_gettop(in);
  lua_newtable(in);
  lua_newtable(in);
  lua_pushvalue(in, real);
  lua_setfield(in, -2, "__index");
  lua_pushcfunction(in, refuse_write);
  lua_setfield(in, -2, "__newindex");
  lua_pushvalue(in, shown_metatable != 0 ? shown_metatable : real + 1);
  lua_setfield(in, -2, "__metatable");
  lua_pushlightuserdata(in, &view_mark);
  lua_pushvalue(in, real);
  lua_rawset(in, -3);
  lua_setmetatable(in, -2);
  lua_replace(in, real);
}

// -- wrappers, whose upvalue is the function of Lua

/// Runs in the frame of the wrapper, so errors have the name that the script has used.
int call_wrapped(lua_State* in) { return lua_tocfunction(in, lua_upvalueindex(1))(in); }

void wrap(lua_State* in, const char* name, lua_CFunction by) {
  lua_getfield(in, -1, name);
  lua_pushcclosure(in, by, 1);
  lua_setfield(in, -2, name);
}

int reading_views(lua_State* in) {
  if (push_viewed(in))
    lua_replace(in, 1);
  return call_wrapped(in);
}

int refusing_views(lua_State* in) {
  if (!push_viewed(in))
    return call_wrapped(in);
  lua_pushstring(in, read_only_error);
  return lua_error(in);
}

/// Most texts that scripts convert are integers, for which Lua would call `strtod` twice.
int quick_tonumber(lua_State* in) {
  constexpr auto digits_max = std::size_t{15}; // A double has these exactly.
  if (lua_gettop(in) == 1 && lua_type(in, 1) == LUA_TSTRING) {
    const auto text = text_at(in, 1);
    if (const auto x = text.size() <= digits_max ? parse_integer(text) : std::nullopt) {
      lua_pushnumber(in, static_cast<double>(*x));
      return 1;
    }
  }
  return call_wrapped(in);
}

/// Its upvalue is the wrapper of `next`.
int pairs_of_views(lua_State* in) {
  luaL_checktype(in, 1, LUA_TTABLE);
  lua_pushvalue(in, lua_upvalueindex(1));
  lua_pushvalue(in, 1);
  lua_pushnil(in);
  return 3;
}

/// Lua computes with `int`, and does not check for overflow.
std::int64_t table_length(lua_State* in) {
  luaL_checktype(in, 1, LUA_TTABLE);
  const auto result = lua_objlen(in, 1);
  if (result > script_work_max)
    stop_script(in, script_stop::work);
  return static_cast<std::int64_t>(result);
}

void charge_shift(lua_State* in) {
  const auto length = table_length(in);
  const auto from = static_cast<int>(lua_tointeger(in, 2));
  charge(in, 2 * static_cast<std::uint64_t>(std::max(length - from, std::int64_t{0})));
}

int counted_insert(lua_State* in) {
  if (lua_gettop(in) == 3)
    charge_shift(in);
  return refusing_views(in);
}

int counted_remove(lua_State* in) {
  if (lua_isnumber(in, 2) != 0)
    charge_shift(in);
  return refusing_views(in);
}

int counted_walk(lua_State* in) {
  charge(in, 4 * static_cast<std::uint64_t>(table_length(in)));
  return call_wrapped(in);
}

/// Its upvalue is nil, or a function that has no instructions to count.
int counted_less(lua_State* in) {
  charge(in, 8 + (lua_type(in, 1) == LUA_TSTRING ? lua_objlen(in, 1) / 16 : 0));
  if (lua_isnil(in, lua_upvalueindex(1))) {
    lua_pushboolean(in, lua_lessthan(in, 1, 2));
    return 1;
  }
  lua_pushvalue(in, lua_upvalueindex(1));
  lua_insert(in, 1);
  lua_call(in, 2, 1);
  return 1;
}

int counted_sort(lua_State* in) {
  static_cast<void>(table_length(in)); // Only its checks are needed.
  lua_settop(in, 2);
  if (lua_isnil(in, 2) || lua_iscfunction(in, 2) != 0)
    lua_pushcclosure(in, counted_less, 1);
  return refusing_views(in);
}

int checked_unpack(lua_State* in) {
  luaL_checktype(in, 1, LUA_TTABLE);
  const std::int64_t first = luaL_optint(in, 2, 1);
  const std::int64_t last
    = lua_isnoneornil(in, 3) ? table_length(in) : luaL_checkint(in, 3);
  if (first > last)
    return 0;
  const auto count = last - first + 1;
  if (count > LUAI_MAXCSTACK || lua_checkstack(in, static_cast<int>(count)) == 0)
    fail_with(in, "too many results to unpack");
  charge(in, static_cast<std::uint64_t>(count));
  for (auto i = first; i <= last; ++i)
    lua_rawgeti(in, 1, static_cast<int>(i));
  return static_cast<int>(count);
}

// -- replacements

int push_loaded(lua_State* in, std::string_view text, const char* name) {
  if (compile(in, text, name) == 0)
    return 1;
  lua_pushnil(in);
  lua_insert(in, -2);
  return 2;
}

int load_text(lua_State* in) {
  const auto text = text_argument(in, 1);
  return push_loaded(in, text, luaL_optstring(in, 2, text.data()));
}

int load_pieces(lua_State* in) {
  luaL_checktype(in, 1, LUA_TFUNCTION);
  const auto* name = luaL_optstring(in, 2, "=(load)");
  auto text = std::string{};
  while (true) {
    lua_pushvalue(in, 1);
    lua_call(in, 0, 1);
    if (!lua_isnil(in, -1) && lua_isstring(in, -1) == 0)
      fail_with(in, "reader function must return a string");
    const auto piece = text_at(in, -1);
    if (piece.empty())
      return push_loaded(in, text, name);
    charge(in, 20);
    check_room(in, text.size() + piece.size());
    text += piece;
    lua_pop(in, 1);
  }
}

/// The collector belongs to all scripts of the thread, so none may control it.
int pretend_collection(lua_State* in) {
  static constexpr auto options = std::to_array<const char*>(
    {"count", "step", "collect", "stop", "restart", "setpause", "setstepmul", nullptr});
  const auto option = luaL_checkoption(in, 1, "collect", options.data());
  if (option == 1)
    lua_pushboolean(in, 1);
  else if (option == 0)
    lua_pushnumber(
      in,
      1 + static_cast<double>(std::max(run_of(in).memory_bytes, std::int64_t{0})) / 1024);
  else
    lua_pushnumber(in, 0);
  return 1;
}

int used_kilobytes(lua_State* in) {
  lua_pushinteger(in, 1 + std::max(run_of(in).memory_bytes, std::int64_t{0}) / 1024);
  return 1;
}

/// The generator is lrand48 of POSIX, so that a seed gives the same numbers as in Redis.
double next_fraction(std::uint64_t& state) {
  constexpr auto most = std::uint64_t{0x7fff'ffff};
  state = state * 0x5'deec'e66dU + 11;
  return static_cast<double>((state >> 17U & most) % most) / static_cast<double>(most);
}

int draw_random(lua_State* in) {
  const auto count = lua_gettop(in);
  const auto fraction = next_fraction(run_of(in).random);
  if (count > 2)
    fail_with(in, "wrong number of arguments");
  if (count == 0) {
    lua_pushnumber(in, fraction);
    return 1;
  }
  const double low = count == 2 ? luaL_checkint(in, 1) : 1;
  const double high = luaL_checkint(in, count);
  luaL_argcheck(in, low <= high, count, "interval is empty");
  lua_pushnumber(in, std::floor(fraction * (high - low + 1)) + low);
  return 1;
}

int seed_random(lua_State* in) {
  run_of(in).random = static_cast<std::uint64_t>(luaL_checkint(in, 1)) << 16U | 0x330eU;
  return 0;
}

// -- assembly

void open_standard(lua_State* in, lua_CFunction open) {
  lua_pushcfunction(in, open);
  lua_call(in, 0, 1);
}

void limit_base_library(lua_State* in) {
  for (const auto* name :
       {"dofile", "getfenv", "loadfile", "newproxy", "print", "setfenv"}) {
    lua_pushnil(in);
    lua_setfield(in, -2, name);
  }
  wrap(in, "next", reading_views);
  wrap(in, "rawget", reading_views);
  wrap(in, "rawset", refusing_views);
  wrap(in, "setmetatable", refusing_views);
  wrap(in, "tonumber", quick_tonumber);
  lua_getfield(in, -1, "next");
  lua_pushcclosure(in, pairs_of_views, 1);
  lua_setfield(in, -2, "pairs");
  static constexpr auto replaced = std::to_array<luaL_Reg>(
    {{"collectgarbage", pretend_collection},
     {"gcinfo", used_kilobytes},
     {"load", load_pieces},
     {"loadstring", load_text},
     {"unpack", checked_unpack}});
  add_functions(in, replaced);
}

void push_table_library(lua_State* in) {
  open_standard(in, luaopen_table);
  wrap(in, "concat", counted_walk);
  wrap(in, "foreach", counted_walk);
  wrap(in, "foreachi", counted_walk);
  wrap(in, "maxn", counted_walk);
  wrap(in, "insert", counted_insert);
  wrap(in, "remove", counted_remove);
  wrap(in, "sort", counted_sort);
}

void push_math_library(lua_State* in) {
  open_standard(in, luaopen_math);
  static constexpr auto replaced
    = std::to_array<luaL_Reg>({{"random", draw_random}, {"randomseed", seed_random}});
  add_functions(in, replaced);
}

void push_string_library(lua_State* in) {
  open_standard(in, luaopen_string);
  limit_string_library(in);
}

void push_coroutine_library(lua_State* in) { lua_getglobal(in, "coroutine"); }

/// `getmetatable("")` must not return the table that all scripts use.
void hide_string_metatable(lua_State* in, int empty_view) {
  lua_pushliteral(in, "");
  lua_getmetatable(in, -1);
  lua_newtable(in);
  lua_getglobal(in, "string");
  lua_setfield(in, -2, "__index");
  make_view(in, empty_view);
  lua_setfield(in, -2, "__metatable");
  lua_pop(in, 2);
}

} // namespace

void open_sandbox(lua_State* in) {
  lua_newtable(in);
  make_view(in, 0);
  const auto empty_view = lua_gettop(in);
  open_standard(in, luaopen_base);
  lua_pop(in, 1);
  lua_pushvalue(in, LUA_GLOBALSINDEX);
  const auto globals = lua_gettop(in);
  limit_base_library(in);

  struct library {
    const char* name;
    void (*push)(lua_State*);
  };
  for (const auto& x : std::to_array<library>(
         {{"bit", push_bit_library},
          {"cjson", push_json_library},
          {"cmsgpack", push_message_pack_library},
          {"coroutine", push_coroutine_library},
          {"math", push_math_library},
          {"redis", push_redis_library},
          {"string", push_string_library},
          {"struct", push_struct_library},
          {"table", push_table_library}})) {
    x.push(in);
    make_view(in, empty_view);
    lua_setfield(in, globals, x.name);
  }
  hide_string_metatable(in, empty_view);

  lua_newtable(in);
  lua_pushcfunction(in, refuse_global);
  lua_setfield(in, -2, "__index");
  lua_setmetatable(in, globals);
  lua_pushvalue(in, globals);
  make_view(in, empty_view);
  lua_pushvalue(in, -1);
  lua_setfield(in, globals, "_G");
  lua_replace(in, LUA_GLOBALSINDEX); // Functions that are compiled later get the view.
  lua_remove(in, empty_view);
}

} // namespace troupe::router::redis::lua
