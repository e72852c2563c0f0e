/// Commands on strings that estimate the number of different elements.
///
/// Source: Redis 7.0, hyperloglog.c.
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/hyperloglog.hpp"
#include "router/redis/values/live_rows.hpp"

#include <array>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto corrupt_hll = "INVALIDOBJ Corrupted HLL object detected";

/// Each key has 16384 registers, so this bounds how long a command holds up its shard.
constexpr auto hll_keys_max = std::size_t{10'000};

/// No valid value is longer: two bytes for each register, and the header.
constexpr auto hll_bytes_max = 2 * hll_register_count + 16;

/// Returns Redis's error, or "" if the row is absent or has the header of a HyperLogLog.
std::string_view hll_failure(const std::optional<storage::row_ref>& found) {
  if (!found)
    return {};
  if (!is_string(*found))
    return wrong_type;
  if (!is_hll(found->bytes))
    return "WRONGTYPE Key is not a valid HyperLogLog string value.";
  return found->bytes.size() > hll_bytes_max ? corrupt_hll : "";
}

/// Changes are made in a copy, because a value may turn out to be corrupt halfway.
storage::row hll_copy(const std::optional<storage::row_ref>& found) {
  return found ? found->copy() : storage::row{string_row, 0, 0, empty_hll()};
}

void put_hll(live_rows& rows, std::string_view key, storage::row value) {
  drop_hll_count(value.bytes);
  rows.put(key, std::move(value));
  rows.notify(event_class::string, "pfadd", key);
}

/// A sparse value is searched from its beginning.
hll_change raise_hll_of(live_rows& rows, storage::row& value, hll_mark x) {
  rows.add_work(is_dense_hll(value.bytes) ? 1 : value.bytes.size() / 2);
  return raise_hll(value.bytes, x);
}

/// PFADD key [element ...]
std::string pfadd(const data_command& x, live_rows& rows, const bounds&) {
  const auto found = rows.find(x.arguments[0]);
  if (const auto failure = hll_failure(found); !failure.empty())
    return error_reply(failure);
  auto value = hll_copy(found);
  auto has_changed = !found;
  auto tried = hll_registers{}; // Spares a repeated element the search in a sparse value.
  for (const auto element : x.from(1)) {
    const auto mark = hll_mark_of(element);
    if (tried[mark.index] >= mark.rank)
      continue;
    tried[mark.index] = mark.rank;
    const auto change = raise_hll_of(rows, value, mark);
    if (change == hll_change::corrupt)
      return error_reply(corrupt_hll);
    has_changed = has_changed || change == hll_change::raised;
  }
  if (has_changed)
    put_hll(rows, x.arguments[0], std::move(value));
  return integer_reply(has_changed ? 1 : 0);
}

struct hll_union {
  hll_registers registers{};
  bool has_dense = false;
  std::optional<std::int64_t> stored_count{}; ///< Replaces the registers.
};

/// Merges the values of all keys. Returns an error, or "" if there is none.
std::string read_hll_union(const data_command& x, live_rows& rows, hll_union& out) {
  const auto counts_one = x.arguments.size() == 1 && is_read(x.spec->id);
  if (x.arguments.size() > hll_keys_max)
    return "ERR more than " + std::to_string(hll_keys_max)
           + " keys; merge fewer at a time with PFMERGE";
  rows.add_work(hll_register_count / 2);
  for (const auto key : x.arguments) {
    const auto found = rows.find(key);
    if (const auto failure = hll_failure(found); !failure.empty())
      return std::string{failure};
    if (!found)
      continue;
    if (counts_one)
      out.stored_count = stored_hll_count(found->bytes);
    if (!out.stored_count && !merge_hll_into(out.registers, found->bytes))
      return corrupt_hll;
    out.has_dense = out.has_dense || is_dense_hll(found->bytes);
  }
  return {};
}

/// PFCOUNT key [key ...]. Redis stores the count of a single key in its value. Here that would
/// turn a read into a record of the log, which costs more than to count again.
void pfcount(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  auto all = hll_union{};
  if (const auto failure = read_hll_union(x, rows, all); !failure.empty())
    return put_error(out, failure);
  put_integer(out, all.stored_count ? *all.stored_count : estimate_count(all.registers));
}

/// PFMERGE destination [key ...]
std::string pfmerge(const data_command& x, live_rows& rows, const bounds&) {
  auto all = hll_union{};
  if (const auto failure = read_hll_union(x, rows, all); !failure.empty())
    return error_reply(failure);
  auto value = hll_copy(rows.find(x.arguments[0]));
  auto own = hll_registers{};
  if (
    !merge_hll_into(own, value.bytes) || (all.has_dense && !make_hll_dense(value.bytes)))
    return error_reply(corrupt_hll);
  for (auto i = std::size_t{0}; i < hll_register_count; ++i)
    if (
      all.registers[i] > own[i]
      && raise_hll_of(rows, value, {i, all.registers[i]}) == hll_change::corrupt)
      return error_reply(corrupt_hll);
  put_hll(rows, x.arguments[0], std::move(value));
  return simple_reply("OK");
}

constexpr auto hyperloglog_rows = std::to_array<command_spec>({
  data_spec(
    "pfcount", 367, -2, "readonly", all_keys, "hyperloglog", "2.8.9",
    "Estimate the number of different elements in HyperLogLogs", pfcount),
  data_spec(
    "pfadd", 655, -2, "write denyoom fast", one_key, "hyperloglog", "2.8.9",
    "Record elements for the estimate of PFCOUNT", pfadd),
  data_spec(
    "pfmerge", 656, -2, "write denyoom", all_keys, "hyperloglog", "2.8.9",
    "Merge HyperLogLogs into the first one", pfmerge),
});

} // namespace

std::span<const command_spec> hyperloglog_commands() { return hyperloglog_rows; }

} // namespace troupe::router::redis
