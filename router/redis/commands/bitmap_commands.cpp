/// Commands on the bits of strings.
///
/// Source: Redis 7.0, bitops.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/string_bytes.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/bitmap.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace troupe::router::redis {

namespace {

using limits = string_evaluator_config;

// -- single bits

void getbit(const data_command& x, live_rows& rows, const limits&, std::string& out) {
  const auto offset = parse_bit_offset(x.arguments[1]);
  if (!offset)
    return put_error(out, bad_bit_offset);
  const auto found = rows.find(x.arguments[0]);
  if (found && !is_string(*found))
    return put_error(out, wrong_type);
  put_integer(out, found && read_bits(found->bytes, *offset, 1) != 0 ? 1 : 0);
}

std::string setbit(const data_command& x, live_rows& rows, const limits& most) {
  const auto key = x.arguments[0];
  const auto offset = parse_bit_offset(x.arguments[1]);
  if (!offset)
    return error_reply(bad_bit_offset);
  if (x.arguments[2] != "0" && x.arguments[2] != "1")
    return error_reply("ERR bit is not an integer or out of range");
  const auto found = rows.find(key);
  if (found && !is_string(*found))
    return error_reply(wrong_type);
  const auto size_min = *offset / 8 + 1;
  if (size_min > most.value_max.bytes)
    return error_reply(string_too_long);
  const auto bytes = found ? found->bytes : std::string_view{};
  const auto was_set = read_bits(bytes, *offset, 1) != 0;
  const auto sets = x.arguments[2] == "1";
  if (sets != was_set || bytes.size() < size_min) {
    write_bits(revise_string(rows, key, found, size_min), *offset, 1, sets ? 1 : 0);
    rows.notify(event_class::string, "setbit", key);
  }
  return integer_reply(was_set ? 1 : 0);
}

// -- ranges

/// Negative positions count from the end.
struct bitmap_positions {
  std::int64_t first = 0;
  std::int64_t last = -1;
  std::int64_t unit_bits = 8;

  [[nodiscard]] bit_range in(std::string_view bytes) const {
    const auto size = static_cast<std::int64_t>(bytes.size()) * 8 / unit_bits;
    const auto from_start = [size](std::int64_t x) {
      return std::max(x < 0 ? x + size : x, std::int64_t{0});
    };
    const auto end = std::min(from_start(last), size - 1) + 1;
    const auto begin = std::min(from_start(first), end);
    return {
      static_cast<std::uint64_t>(begin * unit_bits),
      static_cast<std::uint64_t>(end * unit_bits)};
  }
};

bool read_bitmap_position(std::string_view text, std::int64_t& out) {
  const auto number = parse_integer(text);
  out = number.value_or(0);
  return number.has_value();
}

bool read_bitmap_unit(std::string_view text, bitmap_positions& out) {
  out.unit_bits = equals_ignoring_case(text, "bit") ? 1 : 8;
  return out.unit_bits == 1 || equals_ignoring_case(text, "byte");
}

/// BITCOUNT key [first last [BYTE | BIT]]. Like Redis, it reads the range only if there is
/// such a key.
void bitcount(const data_command& x, live_rows& rows, const limits&, std::string& out) {
  const auto found = rows.find(x.arguments[0]);
  if (!found)
    return put_integer(out, 0);
  if (!is_string(*found))
    return put_error(out, wrong_type);
  const auto words = x.from(1);
  auto range = bitmap_positions{};
  if (words.size() == 1 || words.size() > 3)
    return put_error(out, "ERR syntax error");
  if (
    !words.empty()
    && !(
      read_bitmap_position(words[0], range.first)
      && read_bitmap_position(words[1], range.last)))
    return put_error(out, not_an_integer);
  // A range that ends before it starts is empty, even if both are before the first byte.
  if (range.first < 0 && range.last < range.first)
    return put_integer(out, 0);
  if (words.size() == 3 && !read_bitmap_unit(words[2], range))
    return put_error(out, "ERR syntax error");
  const auto count = count_ones(found->bytes, range.in(found->bytes));
  put_integer(out, static_cast<std::int64_t>(count));
}

/// Returns Redis's error, or "" if there is none.
std::string_view read_bitpos_range(request_arguments words, bitmap_positions& out) {
  if (words.size() > 3)
    return "ERR syntax error";
  if (!words.empty() && !read_bitmap_position(words[0], out.first))
    return not_an_integer;
  if (words.size() == 3 && !read_bitmap_unit(words[2], out))
    return "ERR syntax error";
  if (words.size() >= 2 && !read_bitmap_position(words[1], out.last))
    return not_an_integer;
  return {};
}

/// BITPOS key bit [first [last [BYTE | BIT]]]
void bitpos(const data_command& x, live_rows& rows, const limits&, std::string& out) {
  const auto bit = parse_integer(x.arguments[1]);
  if (!bit)
    return put_error(out, not_an_integer);
  if (*bit != 0 && *bit != 1)
    return put_error(out, "ERR The bit argument must be 1 or 0.");
  const auto found = rows.find(x.arguments[0]);
  if (!found)
    return put_integer(out, *bit == 1 ? -1 : 0);
  if (!is_string(*found))
    return put_error(out, wrong_type);
  auto positions = bitmap_positions{};
  if (const auto failure = read_bitpos_range(x.from(2), positions); !failure.empty())
    return put_error(out, failure);
  const auto range = positions.in(found->bytes);
  auto at = find_bit(found->bytes, range, *bit == 1);
  // Without a last position, the range includes the zeros behind the string.
  if (!at && *bit == 0 && x.arguments.size() < 4 && range.begin < range.end)
    at = range.end;
  put_integer(out, at ? static_cast<std::int64_t>(*at) : -1);
}

// -- BITOP

/// Bounds how long the command holds up its shard.
constexpr auto bitop_work_max = mib(256);

std::optional<bit_operation> parse_bit_operation(std::string_view name) {
  if (equals_ignoring_case(name, "and"))
    return bit_operation::conjunction;
  if (equals_ignoring_case(name, "or"))
    return bit_operation::disjunction;
  if (equals_ignoring_case(name, "xor"))
    return bit_operation::exclusion;
  return std::nullopt;
}

/// Returns none if that would take too long.
std::optional<std::string>
bitop_result(std::vector<std::string_view> sources, std::optional<bit_operation> how) {
  auto work = std::uint64_t{0};
  for (const auto x : sources)
    work += x.size();
  if (work > bitop_work_max.bytes)
    return std::nullopt;
  // In this order, each step costs only the length of its source.
  std::ranges::sort(sources, {}, [](std::string_view x) { return x.size(); });
  auto result = std::string{};
  result.reserve(sources.back().size());
  result = sources.front();
  if (!how)
    invert_bits(result);
  else
    for (const auto x : std::span{sources}.subspan(1))
      combine_bits(result, x, *how);
  return result;
}

/// BITOP AND | OR | XOR | NOT destination key [key ...]
std::string bitop(const data_command& x, live_rows& rows, const limits&) {
  const auto how = parse_bit_operation(x.arguments[0]);
  if (!how && !equals_ignoring_case(x.arguments[0], "not"))
    return error_reply("ERR syntax error");
  if (!how && x.arguments.size() != 3)
    return error_reply("ERR BITOP NOT must be called with a single source key.");
  auto sources = std::vector<std::string_view>{};
  for (const auto key : x.from(2)) {
    const auto found = rows.find(key);
    if (found && !is_string(*found))
      return error_reply(wrong_type);
    sources.push_back(found ? found->bytes : std::string_view{});
  }
  auto result = bitop_result(std::move(sources), how);
  if (!result)
    return error_reply(
      "ERR the strings exceed " + to_text(bitop_work_max)
      + " together; combine fewer at a time");
  const auto to = x.arguments[1];
  const auto size = static_cast<std::int64_t>(result->size());
  if (size > 0) {
    rows.put(to, {string_row, 0, 0, *std::move(result)});
    rows.notify(event_class::string, "set", to);
  } else if (rows.find(to)) {
    rows.remove(to);
    rows.notify(event_class::generic, "del", to);
  }
  return integer_reply(size);
}

constexpr auto bitmap_rows = std::to_array<command_spec>({
  data_spec(
    "getbit", 363, 3, "readonly fast", one_key, "bitmap", "2.2.0",
    "Get one bit of a string", getbit),
  data_spec(
    "bitcount", 364, -2, "readonly", one_key, "bitmap", "2.6.0",
    "Count the set bits of a string", bitcount),
  data_spec(
    "bitpos", 365, -3, "readonly", one_key, "bitmap", "2.8.7",
    "Find the first set or clear bit of a string", bitpos),
  data_spec(
    "setbit", 652, 4, "write denyoom", one_key, "bitmap", "2.2.0",
    "Set or clear one bit of a string", setbit),
  data_spec(
    "bitop", 653, -4, "write denyoom", key_positions{2, -1, 1}, "bitmap", "2.6.0",
    "Combine strings bit by bit, and store the result", bitop),
});

} // namespace

std::span<const command_spec> bitmap_commands() { return bitmap_rows; }

} // namespace troupe::router::redis
