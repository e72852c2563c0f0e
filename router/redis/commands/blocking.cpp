#include "router/redis/commands/blocking.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/letter_case.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <tuple>
#include <utility>

namespace troupe::router {

namespace {

// A reply of `nothing_yet` is [0][u32 within_ms LE][encoded read]. No reply in RESP begins so.
constexpr auto advice_head_bytes = std::size_t{5};

constexpr auto negative_timeout = "ERR timeout is negative";

/// As in Redis, whose buffer for such numbers has this size.
constexpr auto timeout_text_bytes_max = std::size_t{5} << 10U;

std::optional<long double> parse_block_seconds(std::string_view text) {
  if (
    text.empty() || text.size() >= timeout_text_bytes_max
    || std::isspace(static_cast<unsigned char>(text.front())) != 0)
    return std::nullopt;
  const auto copy = std::string{text};
  char* end = nullptr;
  errno = 0;
  const auto result = std::strtold(copy.c_str(), &end);
  const auto is_out_of_range = errno == ERANGE && (std::isinf(result) || result == 0);
  if (end != copy.c_str() + copy.size() || is_out_of_range || std::isnan(result))
    return std::nullopt;
  return result;
}

/// The arguments are the keys of the write, and then its encoding.
void answer_probe(
  const data_command& x, live_rows& rows, const string_evaluator_config& most,
  std::string& out) {
  const auto write = decode_data_command(x.arguments.back());
  if (
    !write || !is_write(write->spec->id) || !write->has(data_flag::blocks)
    || write->origin != x.origin)
    return put_error(
      out, "ERR malformed command, or one that this node's version does not know");
  auto scratch = rows.scratch();
  const auto reply = write->spec->evaluate(*write, scratch, most);
  const auto is_served = !read_nothing_yet(reply);
  if (is_served && write->spec->name == "getlease")
    std::ignore
      = rows.find(write->arguments[0]); // Counts as a hit or miss, and against eviction.
  if (is_served && scratch.changed())
    out += probe_says_try;
  else
    out += reply;
}

constexpr auto probe_rows = std::array{data_spec(
  "probe", 420, -3, "internal readonly", {1, -2, 1}, "generic", "7.0.0",
  "Tell whether a blocking command would be served", answer_probe)};

std::string line_of_group(const data_command& x) {
  const auto words = x.from(0);
  const auto option = std::ranges::find_if(
    words, [](std::string_view word) { return equals_ignoring_case(word, "group"); });
  return words.end() - option < 2 ? "group" : "group " + std::string{option[1]};
}

} // namespace

std::span<const command_spec> blocking_commands() { return probe_rows; }

std::string read_block_seconds(std::string_view text, data_command& out) {
  const auto seconds = parse_block_seconds(text);
  if (!seconds)
    return "ERR timeout is not a float or out of range";
  const auto milliseconds = std::ceil(*seconds * 1'000);
  // In Redis, a number that is too large overflows.
  if (milliseconds < 0 || milliseconds >= 0x1p63L)
    return negative_timeout;
  out.number = static_cast<std::int64_t>(milliseconds);
  out.add(data_flag::blocks);
  return {};
}

std::string read_block_milliseconds(std::string_view text, data_command& out) {
  const auto milliseconds = parse_integer(text);
  if (!milliseconds)
    return "ERR timeout is not an integer or out of range";
  if (*milliseconds < 0)
    return negative_timeout;
  out.number = *milliseconds;
  out.add(data_flag::blocks);
  return {};
}

std::string nothing_yet(
  const data_command& again, live_rows& /*rows*/, std::string at_once,
  std::uint32_t within_ms) {
  if (!again.has(data_flag::blocks))
    return at_once;
  auto head = std::array<std::byte, advice_head_bytes>{};
  store_u32(&head[1], within_ms);
  auto result = std::string{as_text(head)};
  // The reply to a write is stored, so it stays short.
  if (is_read(again.spec->id))
    result += encode(again).bytes;
  return result;
}

std::optional<retry_advice> read_nothing_yet(std::string_view reply) {
  if (reply.size() < advice_head_bytes || reply.front() != '\0')
    return std::nullopt;
  return retry_advice{load_u32(&as_bytes(reply)[1]), reply.substr(advice_head_bytes)};
}

storage::command encode_probe(const data_command& write) {
  const auto inner = encode(write);
  auto probe = data_command{};
  probe.spec = probe_rows.data();
  probe.origin = write.origin;
  write.for_each_key([&](std::string_view key) { probe.arguments.push_back(key); });
  probe.arguments.emplace_back(inner.bytes);
  return encode(probe);
}

waiting_terms waiting_terms_of(const data_command& x) {
  auto result = waiting_terms{.timeout_reply = null_array_reply(x.protocol())};
  x.for_each_key([&](std::string_view key) { result.keys.emplace_back(key); });
  const auto name = x.spec->name;
  if (name == "getlease") {
    result.probes_first = true;
    result.timeout_reply = "*2\r\n" + null_reply(x.protocol()) + integer_reply(0);
  } else if (name == "xreadgroup") {
    result.line = line_of_group(x);
  } else if (is_write(x.spec->id)) {
    result.line = x.spec->group;
    result.trusts_wakeups = true;
    // With more keys, the error may be about one that does not matter for the wake-up.
    result.ignores_other_types = result.keys.size() == 1;
    if (name == "blmove" || name == "brpoplpush")
      result.keys.resize(1);
  }
  return result;
}

} // namespace troupe::router
