// The library `struct`. Source: Redis Lua API reference, "struct library".
#include "router/redis/lua/lua_run.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <limits>

#include <fmt/format.h>

namespace troupe::router::redis::lua {

namespace {

constexpr auto integer_bytes_max = std::size_t{32};

struct struct_field {
  char code = 0;
  std::size_t size = 0;    // 0 for `s` and `c0`.
  std::size_t padding = 0; // Before the field.
  bool is_big_endian = false;

  [[nodiscard]] bool is_text() const { return code == 'c' || code == 's'; }
  [[nodiscard]] bool is_signed() const { return code >= 'a'; }
};

class struct_format {
public:
  explicit struct_format(lua_State* in) : in_{in}, rest_{luaL_checkstring(in, 1)} {
    charge(in, 10 + 2 * rest_.size());
  }

  /// Returns false at the end of the format.
  [[nodiscard]] bool next(std::size_t offset, struct_field& out) {
    while (!rest_.empty()) {
      const auto code = rest_.front();
      rest_.remove_prefix(1);
      if (code == '<' || code == '>') {
        is_big_endian_ = code == '>';
      } else if (code == '!') {
        alignment_ = take_number(sizeof(double));
        if (!std::has_single_bit(alignment_))
          fail_with(in_, fmt::format("alignment {} is not a power of 2", alignment_));
      } else if (code != ' ') {
        out = {code, size_of(code), 0, is_big_endian_};
        if (const auto unit = std::min(out.size, alignment_); unit > 0 && !out.is_text())
          out.padding = (unit - (offset & (unit - 1))) & (unit - 1);
        return true;
      }
    }
    return false;
  }

private:
  [[nodiscard]] std::size_t take_number(std::size_t otherwise) {
    const auto digits = rest_.substr(0, rest_.find_first_not_of("0123456789"));
    rest_.remove_prefix(digits.size());
    auto result = digits.empty() ? otherwise : 0;
    for (const auto x : digits) {
      result = 10 * result + static_cast<std::size_t>(x - '0');
      if (result > std::numeric_limits<int>::max())
        fail_with(in_, "integral size overflow");
    }
    return result;
  }

  [[nodiscard]] std::size_t size_of(char code) {
    const auto is_one_of = [code](std::string_view x) { return x.find(code) != x.npos; };
    if (is_one_of("bBx"))
      return 1;
    if (is_one_of("hH"))
      return 2;
    if (code == 'f')
      return 4;
    if (is_one_of("lLTd"))
      return 8;
    if (code == 's')
      return 0;
    if (code == 'c')
      return take_number(1);
    if (!is_one_of("iI"))
      luaL_argerror(in_, 1, lua_pushfstring(in_, "invalid format option '%c'", code));
    const auto size = take_number(4);
    if (size > integer_bytes_max)
      fail_with(
        in_, fmt::format(
               "integral size {} is larger than limit of {}", size, integer_bytes_max));
    return size;
  }

  lua_State* in_;
  std::string_view rest_;
  bool is_big_endian_ = false;
  std::size_t alignment_ = 1;
};

std::uint64_t struct_bits_of(double x, char code) {
  if (code == 'f')
    return std::bit_cast<std::uint32_t>(static_cast<float>(x));
  if (code == 'd')
    return std::bit_cast<std::uint64_t>(x);
  if (x >= 0x1p63)
    return x < 0x1p64 ? static_cast<std::uint64_t>(x) : 0;
  return static_cast<std::uint64_t>(to_integer(x));
}

void pack_struct_number(const struct_field& field, double x, std::string& out) {
  auto bits = struct_bits_of(x, field.code);
  const auto begin = static_cast<std::ptrdiff_t>(out.size());
  for (std::size_t i = 0; i < field.size; ++i, bits >>= 8U)
    out += static_cast<char>(bits);
  if (field.is_big_endian)
    std::reverse(out.begin() + begin, out.end());
}

double unpack_struct_number(const struct_field& field, std::string_view bytes) {
  auto bits = std::uint64_t{0};
  for (std::size_t i = 0; i < field.size; ++i)
    bits
      = bits << 8U
        | static_cast<unsigned char>(bytes[field.is_big_endian ? i : field.size - 1 - i]);
  if (field.code == 'f')
    return std::bit_cast<float>(static_cast<std::uint32_t>(bits));
  if (field.code == 'd')
    return std::bit_cast<double>(bits);
  if (!field.is_signed() || field.size == 0)
    return static_cast<double>(bits);
  const auto unused = 64 - 8 * std::min(field.size, sizeof(bits));
  return static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused);
}

int struct_pack(lua_State* in) {
  auto format = struct_format{in};
  lua_pushnil(in); // Errors call a missing argument nil, as in Redis.
  auto out = std::string{};
  auto argument = 1;
  for (auto field = struct_field{}; format.next(out.size(), field);) {
    out.append(field.padding, '\0');
    if (field.code == 'x') {
      out += '\0';
    } else if (field.is_text()) {
      const auto text = text_argument(in, ++argument);
      luaL_argcheck(in, text.size() >= field.size, argument + 1, "string too short");
      out += field.size > 0 ? text.substr(0, field.size) : text;
      out.append(field.code == 's' ? 1 : 0, '\0');
    } else {
      pack_struct_number(field, luaL_checknumber(in, ++argument), out);
    }
    check_room(in, out.size());
  }
  charge(in, out.size() / 32);
  push_text(in, out);
  return 1;
}

/// `c0` has the size that the field before it says.
std::size_t pop_struct_size(lua_State* in, int count) {
  if (count == 0 || lua_isnumber(in, -1) == 0)
    fail_with(in, "format 'c0' needs a previous size");
  const auto result = static_cast<std::size_t>(to_integer(lua_tonumber(in, -1)));
  lua_pop(in, 1);
  return result;
}

int struct_unpack(lua_State* in) {
  auto format = struct_format{in};
  const auto data = text_argument(in, 2);
  auto at = static_cast<std::size_t>(luaL_optinteger(in, 3, 1));
  luaL_argcheck(in, at > 0, 3, "offset must be 1 or greater");
  --at;
  auto count = 0;
  for (auto field = struct_field{}; format.next(at, field); at += field.size) {
    at += field.padding;
    if (field.code == 'c' && field.size == 0)
      field.size = pop_struct_size(in, count--);
    luaL_argcheck(
      in, field.size <= data.size() && at <= data.size() - field.size, 2,
      "data string too short");
    luaL_checkstack(in, 2, "too many results");
    if (field.code == 's') {
      const auto end = data.find('\0', at);
      if (end == std::string_view::npos)
        fail_with(in, "unfinished string in data");
      push_text(in, data.substr(at, end - at));
      field.size = end - at + 1;
    } else if (field.code == 'c') {
      push_text(in, data.substr(at, field.size));
    } else if (field.code != 'x') {
      lua_pushnumber(in, unpack_struct_number(field, data.substr(at)));
    }
    count += field.code != 'x' ? 1 : 0;
  }
  lua_pushinteger(in, static_cast<lua_Integer>(at + 1));
  return count + 1;
}

int struct_size(lua_State* in) {
  auto format = struct_format{in};
  auto size = std::size_t{0};
  for (auto field = struct_field{}; format.next(size, field);) {
    luaL_argcheck(in, field.code != 's', 1, "option 's' has no fixed size");
    luaL_argcheck(
      in, field.code != 'c' || field.size > 0, 1, "option 'c0' has no fixed size");
    size += field.padding + field.size;
  }
  lua_pushinteger(in, static_cast<lua_Integer>(size));
  return 1;
}

} // namespace

void push_struct_library(lua_State* in) {
  static constexpr auto functions = std::to_array<luaL_Reg>(
    {{"pack", struct_pack}, {"size", struct_size}, {"unpack", struct_unpack}});
  lua_newtable(in);
  add_functions(in, functions);
}

} // namespace troupe::router::redis::lua
