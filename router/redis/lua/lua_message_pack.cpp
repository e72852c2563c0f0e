// The library `cmsgpack`. Like that of Redis, it has neither binary nor extension types.
// Source: MessagePack specification, "Formats".
#include "actors/base/bytes.hpp"
#include "router/redis/lua/lua_run.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>

#include <fmt/format.h>

namespace troupe::router::redis::lua {

namespace {

/// Deeper tables are packed as nil, as in Redis. That also ends cycles.
constexpr auto packed_depth_max = 16;

class message_packer {
public:
  explicit message_packer(lua_State* in) : in_{in} {}

  [[nodiscard]] std::string_view bytes() const { return out_; }

  void pop_value(int depth) {
    const auto size_before = out_.size();
    const auto type = lua_type(in_, -1);
    if (type == LUA_TSTRING)
      write_text(text_at(in_, -1));
    else if (type == LUA_TNUMBER)
      write_number(lua_tonumber(in_, -1));
    else if (type == LUA_TBOOLEAN)
      write(lua_toboolean(in_, -1) != 0 ? 0xc3 : 0xc2);
    else if (type == LUA_TTABLE && depth < packed_depth_max)
      write_table(depth);
    else
      write(0xc0);
    lua_pop(in_, 1);
    charge(in_, 8 + (type == LUA_TSTRING ? (out_.size() - size_before) / 32 : 0));
    check_room(in_, out_.size());
  }

private:
  void write(std::uint64_t code, std::uint64_t value = 0, int size = 0) {
    out_ += static_cast<char>(code);
    append_big_endian(out_, value, static_cast<std::size_t>(size));
  }

  /// @param wide_code that for 16 bits; the one for 32 follows it
  void write_count(std::uint64_t wide_code, std::size_t count) {
    if (count <= 0xffff)
      write(wide_code, count, 2);
    else
      write(wide_code + 1, count, 4);
  }

  void write_text(std::string_view x) {
    if (x.size() < 32)
      write(0xa0 + x.size());
    else if (x.size() <= 0xff)
      write(0xd9, x.size(), 1);
    else
      write_count(0xda, x.size());
    out_ += x;
  }

  void write_number(double x) {
    const auto integer = to_integer(x);
    if (static_cast<double>(integer) == x)
      write_integer(integer);
    else if (static_cast<double>(static_cast<float>(x)) == x)
      write(0xca, std::bit_cast<std::uint32_t>(static_cast<float>(x)), 4);
    else
      write(0xcb, std::bit_cast<std::uint64_t>(x), 8);
  }

  void write_integer(std::int64_t x) {
    const auto bits = static_cast<std::uint64_t>(x);
    if (x >= -32 && x < 128) {
      write(bits);
      return;
    }
    const auto width = x >= 0 ? 64 - std::countl_zero(bits) : 65 - std::countl_one(bits);
    const auto size = std::bit_ceil(static_cast<unsigned>(width + 7) / 8);
    write(
      (x >= 0 ? 0xccU : 0xd0U) + static_cast<unsigned>(std::countr_zero(size)), bits,
      static_cast<int>(size));
  }

  void write_table(int depth) {
    luaL_checkstack(in_, 4, "in function mp_encode_lua_table");
    const auto table = lua_gettop(in_);
    auto count = std::size_t{0};
    auto highest = 0.0; // The highest of the keys; infinite if one is no index.
    for (lua_pushnil(in_); lua_next(in_, table) != 0; lua_pop(in_, 1), ++count) {
      const auto key = lua_type(in_, -2) == LUA_TNUMBER ? lua_tonumber(in_, -2) : 0;
      highest = key >= 1 && key == std::floor(key)
                  ? std::max(highest, key)
                  : std::numeric_limits<double>::infinity();
    }
    const auto is_array = highest == static_cast<double>(count);
    if (count < 16)
      write((is_array ? 0x90 : 0x80) + count);
    else
      write_count(is_array ? 0xdc : 0xde, count);
    if (is_array) {
      for (std::size_t i = 1; i <= count; ++i) {
        lua_rawgeti(in_, table, static_cast<int>(i));
        pop_value(depth + 1);
      }
      return;
    }
    for (lua_pushnil(in_); lua_next(in_, table) != 0;) {
      lua_pushvalue(in_, -2);
      pop_value(depth + 1);
      pop_value(depth + 1);
    }
  }

  lua_State* in_;
  std::string out_;
};

class message_unpacker {
public:
  message_unpacker(lua_State* in, std::string_view bytes) : in_{in}, rest_{bytes} {}

  [[nodiscard]] std::size_t rest_bytes() const { return rest_.size(); }

  void push_next(int depth) {
    if (depth > nesting_max)
      fail_with(in_, "Input is nested too deeply.");
    luaL_checkstack(
      in_, 3, "too many return values at once; use unpack_one or unpack_limit instead.");
    charge(in_, 6);
    const auto code = take_number(1);
    if (code < 0x80 || code >= 0xe0)
      lua_pushnumber(in_, static_cast<std::int8_t>(code));
    else if (code < 0x90)
      push_map(code - 0x80, depth);
    else if (code < 0xa0)
      push_array(code - 0x90, depth);
    else if (code < 0xc0)
      push_text(in_, take(code - 0xa0));
    else if (code == 0xc0)
      lua_pushnil(in_);
    else if (code == 0xc2 || code == 0xc3)
      lua_pushboolean(in_, code == 0xc3 ? 1 : 0);
    else if (code >= 0xca && code <= 0xd3)
      lua_pushnumber(in_, take_typed_number(code));
    else if (code >= 0xd9 && code <= 0xdb)
      push_text(in_, take(take_number(1U << (code - 0xd9))));
    else if (code == 0xdc || code == 0xdd)
      push_array(take_number(2U << (code - 0xdc)), depth);
    else if (code == 0xde || code == 0xdf)
      push_map(take_number(2U << (code - 0xde)), depth);
    else
      fail_with(in_, "Bad data format in input.");
  }

private:
  [[nodiscard]] std::string_view take(std::size_t size) {
    if (size > rest_.size())
      fail_with(in_, "Missing bytes in input.");
    const auto result = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return result;
  }

  [[nodiscard]] std::uint64_t take_number(std::size_t size) {
    return load_big_endian(take(size));
  }

  [[nodiscard]] double take_typed_number(std::uint64_t code) {
    if (code == 0xca)
      return std::bit_cast<float>(static_cast<std::uint32_t>(take_number(4)));
    if (code == 0xcb)
      return std::bit_cast<double>(take_number(8));
    const auto size = 1U << (code % 4);
    const auto bits = take_number(size);
    const auto unused = code >= 0xd0 ? 64 - 8 * size : 0; // Extends the sign.
    return static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused);
  }

  void push_array(std::uint64_t count, int depth) {
    lua_newtable(in_);
    for (std::uint64_t i = 1; i <= count; ++i) {
      push_next(depth + 1);
      lua_rawseti(in_, -2, static_cast<int>(i));
    }
  }

  void push_map(std::uint64_t count, int depth) {
    lua_newtable(in_);
    for (; count > 0; --count) {
      push_next(depth + 1);
      push_next(depth + 1);
      lua_rawset(in_, -3);
    }
  }

  lua_State* in_;
  std::string_view rest_;
};

int message_pack(lua_State* in) {
  const auto count = lua_gettop(in);
  luaL_argcheck(in, count > 0, 0, "MessagePack pack needs input.");
  auto packer = message_packer{in};
  for (auto i = 1; i <= count; ++i) {
    lua_pushvalue(in, i);
    packer.pop_value(0);
  }
  push_text(in, packer.bytes());
  return 1;
}

/// Unless it reads all from the beginning, its first result is the next offset, or -1.
int unpack_messages(lua_State* in, lua_Integer limit, lua_Integer offset) {
  const auto bytes = text_argument(in, 1);
  if (offset < 0 || limit < 0)
    fail_with(
      in, fmt::format(
            "Invalid request to unpack with offset of {} and limit of {}.", offset,
            bytes.size()));
  if (static_cast<std::size_t>(offset) > bytes.size())
    fail_with(
      in,
      fmt::format("Start offset {} greater than input length {}.", offset, bytes.size()));
  const auto reads_all = limit == 0 && offset == 0;
  lua_settop(in, 1);
  auto unpacker = message_unpacker{in, bytes.substr(static_cast<std::size_t>(offset))};
  for (auto count = 0; unpacker.rest_bytes() > 0 && (reads_all || count < limit); ++count)
    unpacker.push_next(0);
  if (!reads_all) {
    const auto rest = unpacker.rest_bytes();
    lua_pushinteger(in, rest > 0 ? static_cast<lua_Integer>(bytes.size() - rest) : -1);
    lua_insert(in, 2);
  }
  return lua_gettop(in) - 1;
}

int message_unpack(lua_State* in) { return unpack_messages(in, 0, 0); }

int message_unpack_one(lua_State* in) {
  return unpack_messages(in, 1, luaL_optinteger(in, 2, 0));
}

int message_unpack_limit(lua_State* in) {
  const auto limit = luaL_checkinteger(in, 2);
  return unpack_messages(in, limit, luaL_optinteger(in, 3, 0));
}

} // namespace

void push_message_pack_library(lua_State* in) {
  static constexpr auto functions = std::to_array<luaL_Reg>(
    {{"pack", message_pack},
     {"unpack", message_unpack},
     {"unpack_limit", message_unpack_limit},
     {"unpack_one", message_unpack_one}});
  lua_newtable(in);
  add_functions(in, functions);
}

} // namespace troupe::router::redis::lua
