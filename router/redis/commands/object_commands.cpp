/// Commands that describe how a value is stored: OBJECT and MEMORY USAGE.
///
/// Source: Redis 7.0, object.c.
#include "actors/base/assert.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>

namespace troupe::router::redis {

namespace {

// -- OBJECT

/// Returns the name of the closest encoding of Redis 7.0, because tools know only those.
std::string_view object_encoding_of(const storage::row_ref& x) {
  constexpr auto embedded_bytes_max = std::size_t{44};
  const auto is_small = !storage::owns_family(x.type);
  switch (value_type_of(x.type)) {
    case value_type::string:
      if (x.bytes.size() > embedded_bytes_max)
        return "raw";
      return parse_integer(x.bytes) ? "int" : "embstr";
    case value_type::hash:
      return is_small ? "listpack" : "hashtable";
    case value_type::list:
      return "quicklist";
    case value_type::set:
      return "hashtable";
    case value_type::sorted_set:
      return is_small ? "listpack" : "skiplist";
    case value_type::stream:
      return "stream";
    case value_type::unknown:
      break;
  }
  return "unknown";
}

void object_encoding(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto found = rows.peek(x.arguments[1]);
  return found ? put_bulk(out, object_encoding_of(*found)) : put_null(out, x.protocol());
}

/// Keys never share a value.
void object_refcount(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  return rows.peek(x.arguments[1]) ? put_integer(out, 1) : put_null(out, x.protocol());
}

bool evicts_by_frequency(const live_rows& rows) {
  const auto policy = rows.database().policy;
  return policy == eviction_policy::allkeys_lfu
         || policy == eviction_policy::volatile_lfu;
}

constexpr auto object_policy_hint
  = " Please note that when switching between policies at runtime LRU and LFU data will "
    "take some time to adjust.";

/// No time of use is kept. With 0, a job that deletes idle keys deletes none by mistake.
void object_idletime(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  if (!rows.peek(x.arguments[1]))
    return put_null(out, x.protocol());
  if (evicts_by_frequency(rows))
    return put_error(
      out, std::string{"ERR An LFU maxmemory policy is selected, idle time not tracked."}
             + object_policy_hint);
  put_integer(out, 0);
}

void object_freq(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  if (!rows.peek(x.arguments[1]))
    return put_null(out, x.protocol());
  if (!evicts_by_frequency(rows))
    return put_error(
      out,
      std::string{
        "ERR An LFU maxmemory policy is not selected, access frequency not tracked."}
        + object_policy_hint);
  auto* uses = rows.database().goes_by_uses() ? rows.forms().uses : nullptr;
  put_integer(
    out, uses != nullptr ? uses->of(rows.database().id, x.arguments[1]).count : 0);
}

/// HELP of any container: its subcommands with their summaries.
void container_help(const data_command& x, live_rows&, const bounds&, std::string& out) {
  const auto name = x.spec->name.substr(0, x.spec->name.find('|'));
  const auto subcommands = find_command(name)->subcommands;
  put_array(out, 1 + 2 * subcommands.size());
  put_simple(out, upper_case(name) + " has these subcommands:");
  for (const auto& y : subcommands) {
    const auto* key = y.keys.first > 0 ? " <key>" : "";
    put_simple(out, upper_case(y.name.substr(name.size() + 1)) + key);
    put_simple(out, "    " + std::string{y.summary});
  }
}

// -- MEMORY USAGE

/// Estimates the size of collections from the replies of their own commands, so that it need
/// not know how they are stored.
class usage_sampler {
public:
  usage_sampler(
    live_rows& rows, const bounds& most, std::string_view key, value_type type)
      : rows_{&rows}, most_{&most}, key_{key}, type_{type} {}

  [[nodiscard]] std::int64_t bytes_of_elements(std::int64_t sample_count) const {
    const auto count = element_count();
    sample_count = std::min(sample_count, count);
    if (sample_count == 0)
      return 0;
    auto reply = sample(sample_count);
    if (reply.starts_with('-')) { // Too large for one reply.
      sample_count = 1;
      reply = sample(1);
    }
    return static_cast<std::int64_t>(reply.size()) * count / sample_count;
  }

private:
  [[nodiscard]] std::string ask(std::initializer_list<std::string_view> words) const {
    const auto request = request_arguments{words.begin(), words.size()};
    const auto* spec = find_command(request[0]);
    auto command = data_command{};
    TROUPE_ASSERT(spec != nullptr && spec->answer != nullptr);
    const auto failure = parse_data_command(*spec, request, command);
    TROUPE_ASSERT(failure.empty());
    auto result = std::string{};
    spec->answer(command, *rows_, *most_, result);
    return result;
  }

  [[nodiscard]] std::int64_t element_count() const {
    constexpr auto by_type = std::to_array<std::string_view>(
      {"", "", "hlen", "llen", "scard", "zcard", "xlen"});
    const auto name = by_type.at(static_cast<std::size_t>(type_));
    if (name.empty())
      return 0;
    const auto reply = ask({name, key_});
    return parse_integer(std::string_view{reply}.substr(1, reply.size() - 3)).value_or(0);
  }

  [[nodiscard]] std::string sample(std::int64_t count) const {
    const auto many = std::to_string(count);
    const auto last = std::to_string(count - 1);
    if (type_ == value_type::hash)
      return ask({"hrandfield", key_, many, "withvalues"});
    if (type_ == value_type::list)
      return ask({"lrange", key_, "0", last});
    if (type_ == value_type::set)
      return ask({"srandmember", key_, many});
    if (type_ == value_type::sorted_set)
      return ask({"zrange", key_, "0", last, "withscores"});
    return ask({"xrange", key_, "-", "+", "count", many});
  }

  live_rows* rows_;
  const bounds* most_;
  std::string_view key_;
  value_type type_;
};

/// MEMORY USAGE key [SAMPLES count]
std::string read_memory_usage(request_arguments request, data_command& out) {
  out.number = 5;
  for (auto i = std::size_t{3}; i < request.size(); i += 2) {
    if (!equals_ignoring_case(request[i], "samples") || i + 1 == request.size())
      return "ERR syntax error";
    const auto count = parse_integer(request[i + 1]);
    if (!count)
      return not_an_integer;
    if (*count < 0)
      return "ERR syntax error";
    out.number = *count;
  }
  return {};
}

void memory_usage(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  constexpr auto row_head_bytes = std::size_t{48};
  constexpr auto samples_max = std::int64_t{1'000};
  const auto key = x.arguments[1];
  const auto found = rows.peek(key);
  if (!found)
    return put_null(out, x.protocol());
  rows.set_reading(false); // The samples are no hits.
  auto bytes
    = static_cast<std::int64_t>(row_head_bytes + key.size() + found->bytes.size());
  if (storage::owns_family(found->type))
    bytes += usage_sampler{rows, most, key, value_type_of(found->type)}.bytes_of_elements(
      x.number <= 0 ? samples_max : std::min(x.number, samples_max));
  put_integer(out, bytes);
}

constexpr auto object_key = key_positions{2, 2, 1};

constexpr auto object_subcommands = std::to_array<command_spec>({
  data_spec(
    "object|encoding", 368, 3, "readonly", object_key, "generic", "2.2.3",
    "Name the encoding of Redis that is closest to how a value is stored",
    object_encoding),
  data_spec(
    "object|freq", 369, 3, "readonly", object_key, "generic", "4.0.0",
    "Get how often a key was used lately, up to 255", object_freq),
  data_spec(
    "object|help", 370, 2, "loading stale", {}, "generic", "6.2.0",
    "List the subcommands", container_help),
  data_spec(
    "object|idletime", 371, 3, "readonly", object_key, "generic", "2.2.3",
    "Get 0 for a key that exists: idle times are not recorded", object_idletime),
  data_spec(
    "object|refcount", 372, 3, "readonly", object_key, "generic", "2.2.3",
    "Get the number of references to a value, which is always 1", object_refcount),
});

constexpr auto memory_subcommands = std::to_array<command_spec>({
  data_spec(
    "memory|help", 373, 2, "loading stale", {}, "server", "4.0.0", "List the subcommands",
    container_help),
  {"memory|stats",
   command_id::memory_stats,
   2,
   "",
   {},
   command_kind::server,
   "server",
   "4.0.0",
   "Get the memory of this node, and the size of the data",
   {}},
  data_spec(
    "memory|usage", 374, -3, "readonly", object_key, "server", "4.0.0",
    "Estimate the bytes that a key and its value take", memory_usage, read_memory_usage,
    2),
});

constexpr auto object_rows = std::to_array<command_spec>({
  container_spec(
    "object", 1060, "generic", "2.2.3", "Ask how a value is stored and used",
    object_subcommands),
  container_spec(
    "memory", 1061, "server", "4.0.0", "Ask how much memory is in use",
    memory_subcommands),
});

} // namespace

std::span<const command_spec> object_commands() { return object_rows; }

} // namespace troupe::router::redis
