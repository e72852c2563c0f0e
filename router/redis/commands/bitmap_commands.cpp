/// Commands on the bits of strings.
///
/// Source: Redis 7.0, bitops.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"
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

// -- single bits

void getbit(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto offset = parse_bit_offset(x.arguments[1]);
  if (!offset)
    return put_error(out, bad_bit_offset);
  const auto found = rows.find(x.arguments[0]);
  if (found && !is_string(*found))
    return put_error(out, wrong_type);
  put_integer(out, found && read_bits(found->bytes, *offset, 1) != 0 ? 1 : 0);
}

std::string setbit(const data_command& x, live_rows& rows, const bounds& most) {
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
void bitcount(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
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
void bitpos(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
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
std::string bitop(const data_command& x, live_rows& rows, const bounds&) {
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

// -- BITFIELD, which uses a string as integers of any width

/// Signed types have up to 64 bits and unsigned ones 63, so each value fits into a reply.
struct bitfield_type {
  bool is_signed = false;
  unsigned width = 0;

  [[nodiscard]] std::int64_t highest() const {
    return static_cast<std::int64_t>(
      (std::uint64_t{1} << (width - (is_signed ? 1 : 0))) - 1);
  }
  [[nodiscard]] std::int64_t lowest() const { return is_signed ? -highest() - 1 : 0; }

  /// Returns the value of the lowest `width` bits.
  [[nodiscard]] std::int64_t value_of(std::uint64_t bits) const {
    const auto unused = 64 - width;
    return is_signed ? static_cast<std::int64_t>(bits << unused) >> unused
                     : static_cast<std::int64_t>(bits << unused >> unused);
  }
};

enum class bitfield_action : std::uint8_t { read, replace, increment };
enum class bitfield_overflow : std::uint8_t { wrap, saturate, fail };

struct bitfield_step {
  bitfield_action action{};
  bitfield_overflow overflow{};
  bitfield_type type{};
  std::uint64_t offset = 0;
  std::int64_t operand = 0;

  [[nodiscard]] std::int64_t read(std::string_view bytes) const {
    return type.value_of(read_bits(bytes, offset, type.width));
  }

  /// Returns the value that replaces `old`; none if it does not fit, and must.
  [[nodiscard]] std::optional<std::int64_t> result_of(std::int64_t old) const {
    const auto base = action == bitfield_action::increment ? old : 0;
    auto sum = std::int64_t{};
    const auto exceeds_64_bits = __builtin_add_overflow(base, operand, &sum);
    if (!exceeds_64_bits && sum >= type.lowest() && sum <= type.highest())
      return sum;
    if (overflow == bitfield_overflow::fail)
      return std::nullopt;
    if (overflow == bitfield_overflow::wrap)
      return type.value_of(static_cast<std::uint64_t>(sum));
    // Redis takes the operand of an unsigned SET as unsigned, so a negative one is too high.
    const auto is_too_high
      = operand > 0 || (action == bitfield_action::replace && !type.is_signed);
    return is_too_high ? type.highest() : type.lowest();
  }
};

struct bitfield_plan {
  std::vector<bitfield_step> steps;
  std::uint64_t size_min
    = 0; ///< Bytes up to the last one that is written. 0: it only reads.
};

std::optional<bitfield_type> parse_bitfield_type(std::string_view text) {
  const auto is_signed = text.starts_with('i');
  if (!is_signed && !text.starts_with('u'))
    return std::nullopt;
  const auto width = parse_integer(text.substr(1)).value_or(0);
  if (width < 1 || width > (is_signed ? 64 : 63))
    return std::nullopt;
  return bitfield_type{is_signed, static_cast<unsigned>(width)};
}

std::optional<bitfield_overflow> parse_bitfield_overflow(std::string_view text) {
  if (equals_ignoring_case(text, "wrap"))
    return bitfield_overflow::wrap;
  if (equals_ignoring_case(text, "sat"))
    return bitfield_overflow::saturate;
  if (equals_ignoring_case(text, "fail"))
    return bitfield_overflow::fail;
  return std::nullopt;
}

/// Reads the step at the beginning of `words`, and removes it. Returns Redis's error, or "" if
/// there is none.
std::string_view read_bitfield_step(request_arguments& words, bitfield_step& out) {
  if (equals_ignoring_case(words[0], "set"))
    out.action = bitfield_action::replace;
  else if (equals_ignoring_case(words[0], "incrby"))
    out.action = bitfield_action::increment;
  else if (!equals_ignoring_case(words[0], "get"))
    return "ERR syntax error";
  const auto count = std::size_t{out.action == bitfield_action::read ? 3U : 4U};
  if (words.size() < count)
    return "ERR syntax error";
  const auto type = parse_bitfield_type(words[1]);
  if (!type)
    return "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not "
           "supported but i64 is.";
  const auto offset = words[2].starts_with('#')
                        ? parse_bit_offset(words[2].substr(1), type->width)
                        : parse_bit_offset(words[2]);
  if (!offset)
    return bad_bit_offset;
  const auto operand = parse_integer(count == 4 ? words[3] : "0");
  if (!operand)
    return not_an_integer;
  out.type = *type;
  out.offset = *offset;
  out.operand = *operand;
  words = words.subspan(count);
  return {};
}

/// Returns Redis's error, or "" if there is none.
std::string_view read_bitfield_plan(request_arguments words, bitfield_plan& out) {
  auto overflow = bitfield_overflow::wrap;
  while (!words.empty()) {
    if (words.size() >= 2 && equals_ignoring_case(words[0], "overflow")) {
      const auto given = parse_bitfield_overflow(words[1]);
      if (!given)
        return "ERR Invalid OVERFLOW type specified";
      overflow = *given;
      words = words.subspan(2);
      continue;
    }
    auto step = bitfield_step{.overflow = overflow};
    if (const auto failure = read_bitfield_step(words, step); !failure.empty())
      return failure;
    if (step.action != bitfield_action::read)
      out.size_min = std::max(out.size_min, (step.offset + step.type.width + 7) / 8);
    out.steps.push_back(step);
  }
  return {};
}

void put_bitfield_reads(
  std::string& out, const bitfield_plan& plan,
  const std::optional<storage::row_ref>& found) {
  if (found && !is_string(*found))
    return put_error(out, wrong_type);
  put_array(out, plan.steps.size());
  for (const auto& x : plan.steps)
    put_integer(out, found ? x.read(found->bytes) : 0);
}

/// Appends the reply. Returns whether Redis counts that as a change.
bool run_bitfield_plan(
  const bitfield_plan& plan, std::string& bytes, bool has_grown, resp_version protocol,
  std::string& out) {
  auto has_changed = false;
  put_array(out, plan.steps.size());
  for (const auto& x : plan.steps) {
    const auto old = x.read(bytes);
    if (x.action == bitfield_action::read) {
      put_integer(out, old);
    } else if (const auto value = x.result_of(old)) {
      write_bits(bytes, x.offset, x.type.width, static_cast<std::uint64_t>(*value));
      put_integer(out, x.action == bitfield_action::replace ? old : *value);
      has_changed = has_changed || has_grown || *value != old;
    } else {
      put_null(out, protocol);
    }
  }
  return has_changed;
}

void bitfield_ro(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  auto plan = bitfield_plan{};
  if (const auto failure = read_bitfield_plan(x.from(1), plan); !failure.empty())
    return put_error(out, failure);
  if (plan.size_min > 0)
    return put_error(out, "ERR BITFIELD_RO only supports the GET subcommand");
  put_bitfield_reads(out, plan, rows.find(x.arguments[0]));
}

/// BITFIELD key [GET type offset | SET type offset value | INCRBY type offset increment
///   | OVERFLOW WRAP | SAT | FAIL] ...
std::string bitfield(const data_command& x, live_rows& rows, const bounds& most) {
  auto plan = bitfield_plan{};
  if (const auto failure = read_bitfield_plan(x.from(1), plan); !failure.empty())
    return error_reply(failure);
  const auto key = x.arguments[0];
  const auto found = rows.find(key);
  auto reply = std::string{};
  if (plan.size_min == 0) {
    put_bitfield_reads(reply, plan, found);
    return reply;
  }
  if (found && !is_string(*found))
    return error_reply(wrong_type);
  if (plan.size_min > most.value_max.bytes)
    return error_reply(string_too_long);
  const auto grows = !found || found->bytes.size() < plan.size_min;
  auto& bytes = revise_string(rows, key, found, plan.size_min);
  if (run_bitfield_plan(plan, bytes, grows, x.protocol(), reply))
    rows.notify(event_class::string, "setbit", key);
  return reply;
}

constexpr auto bitmap_rows = std::to_array<command_spec>({
  data_spec(
    "getbit", 363, 3, "readonly fast", one_key, "bitmap", "2.2.0",
    "Get one bit of a string", getbit),
  data_spec(
    "bitcount", 364, -2, "readonly", one_key, "bitmap", "2.6.0",
    "Tell how many bits of a string are 1", bitcount),
  data_spec(
    "bitpos", 365, -3, "readonly", one_key, "bitmap", "2.8.7",
    "Tell where a string has its first 1 bit, or its first 0 bit", bitpos),
  data_spec(
    "setbit", 652, 4, "write denyoom", one_key, "bitmap", "2.2.0",
    "Set or clear one bit of a string", setbit),
  data_spec(
    "bitop", 653, -4, "write denyoom", key_positions{2, -1, 1}, "bitmap", "2.6.0",
    "Combine strings bit by bit, and store the result", bitop),
  data_spec(
    "bitfield_ro", 366, -2, "readonly fast", one_key, "bitmap", "6.0.0",
    "Get integers of any width from a string", bitfield_ro),
  data_spec(
    "bitfield", 654, -2, "write denyoom", one_key, "bitmap", "3.2.0",
    "Get, set and increment integers of any width in a string", bitfield),
});

} // namespace

std::span<const command_spec> bitmap_commands() { return bitmap_rows; }

} // namespace troupe::router::redis
