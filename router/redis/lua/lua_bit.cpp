// The library `bit`, on signed numbers of 32 bits. Source: Lua BitOp, "API Functions".
#include "router/redis/lua/lua_run.hpp"

#include <algorithm>
#include <array>
#include <bit>

#include <fmt/format.h>

namespace troupe::router::redis::lua {

namespace {

std::uint32_t bits_argument(lua_State* in, int index) {
  // The sum has the rounded number, modulo 2^32, in the low bits of its mantissa.
  constexpr auto bias = 0x1.8p52;
  return static_cast<std::uint32_t>(
    std::bit_cast<std::uint64_t>(luaL_checknumber(in, index) + bias));
}

int push_bits(lua_State* in, std::uint32_t x) {
  lua_pushnumber(in, static_cast<std::int32_t>(x));
  return 1;
}

template <class Operation>
int combine_bits(lua_State* in) {
  auto result = bits_argument(in, 1);
  for (auto i = lua_gettop(in); i > 1; --i)
    result = Operation{}(result, bits_argument(in, i));
  return push_bits(in, result);
}

template <std::uint32_t (*Shift)(std::uint32_t, int)>
int shift_bits(lua_State* in) {
  const auto x = bits_argument(in, 1);
  return push_bits(in, Shift(x, static_cast<int>(bits_argument(in, 2) % 32)));
}

std::uint32_t shifted_left(std::uint32_t x, int by) { return x << by; }
std::uint32_t shifted_right(std::uint32_t x, int by) { return x >> by; }
std::uint32_t rotated_left(std::uint32_t x, int by) { return std::rotl(x, by); }
std::uint32_t rotated_right(std::uint32_t x, int by) { return std::rotr(x, by); }
std::uint32_t shifted_with_sign(std::uint32_t x, int by) {
  return static_cast<std::uint32_t>(static_cast<std::int32_t>(x) >> by);
}

int bit_tobit(lua_State* in) { return push_bits(in, bits_argument(in, 1)); }
int bit_bnot(lua_State* in) { return push_bits(in, ~bits_argument(in, 1)); }
int bit_bswap(lua_State* in) {
  return push_bits(in, std::byteswap(bits_argument(in, 1)));
}

int bit_tohex(lua_State* in) {
  const auto x = bits_argument(in, 1);
  const std::int64_t wanted
    = lua_isnone(in, 2) ? 8 : static_cast<std::int32_t>(bits_argument(in, 2));
  const auto digits = wanted < 0 ? fmt::format("{:08X}", x) : fmt::format("{:08x}", x);
  const auto count = std::min(wanted < 0 ? -wanted : wanted, std::int64_t{8});
  push_text(in, digits.substr(static_cast<std::size_t>(8 - count)));
  return 1;
}

} // namespace

void push_bit_library(lua_State* in) {
  static constexpr auto functions = std::to_array<luaL_Reg>(
    {{"arshift", shift_bits<shifted_with_sign>},
     {"band", combine_bits<std::bit_and<std::uint32_t>>},
     {"bnot", bit_bnot},
     {"bor", combine_bits<std::bit_or<std::uint32_t>>},
     {"bswap", bit_bswap},
     {"bxor", combine_bits<std::bit_xor<std::uint32_t>>},
     {"lshift", shift_bits<shifted_left>},
     {"rol", shift_bits<rotated_left>},
     {"ror", shift_bits<rotated_right>},
     {"rshift", shift_bits<shifted_right>},
     {"tobit", bit_tobit},
     {"tohex", bit_tohex}});
  lua_newtable(in);
  add_functions(in, functions);
}

} // namespace troupe::router::redis::lua
