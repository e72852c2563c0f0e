#include "router/redis/port/joined_writes.hpp"

#include "router/redis/commands/command_table.hpp"
#include "router/redis/commands/transaction_commands.hpp"
#include "storage/replica/long_job.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto joined_count_max = std::size_t{32};
constexpr auto joined_request_bytes_max = std::size_t{1} << 10;

// An upper bound for the size of the pages that one such request changes.
constexpr auto joined_change_bytes_max = std::size_t{128} << 10;

enum class join_scope : std::uint8_t { nowhere, numbered_databases, everywhere };

// A master of release 0.2 has no transactions. It also lacks numbered databases and collections.
auto make_join_scopes() {
  auto result = std::array<join_scope, static_cast<std::size_t>(command_id_end)>{};
  const auto scope_of = [&](std::string_view name) -> join_scope& {
    return result.at(static_cast<std::size_t>(find_command(name)->id));
  };
  for (const auto* name : {"lpush", "rpush", "sadd", "zadd"})
    scope_of(name) = join_scope::everywhere;
  for (const auto* name :
       {"hincrby", "hmset", "hset", "incr", "incrby", "psetex", "set", "setex"})
    scope_of(name) = join_scope::numbered_databases;
  return result;
}

// Each command may find a value of the largest size at its key.
std::size_t join_limit(const resp_limits& limits) {
  return std::min<std::size_t>(
    {joined_count_max, limits.request_max.bytes / joined_change_bytes_max,
     storage::waiting_rows::bytes_max
       / (limits.bulk_max.bytes + joined_change_bytes_max)});
}

/// Returns how many requests at the front of `all` become one; at least 1.
std::size_t joined_length(std::span<const pipeline_request> all, std::size_t count_max) {
  const auto& first = all.front();
  auto result = std::size_t{0};
  for (const auto& x : all.first(std::min(all.size(), count_max))) {
    if (
      !x.may_join || x.what.bytes.size() > joined_request_bytes_max
      || x.spec != first.spec || x.in != first.in || x.ticket != first.ticket + result)
      break;
    ++result;
  }
  return std::max<std::size_t>(result, 1);
}

void join_into_first(std::span<pipeline_request> run) {
  auto commands = std::array<std::string_view, joined_count_max>{};
  std::ranges::transform(run, commands.begin(), [](const pipeline_request& x) {
    return std::string_view{x.what.bytes};
  });
  run.front().what = encode_transaction(std::span{commands}.first(run.size()));
  run.front().command_count = static_cast<std::uint16_t>(run.size());
}

} // namespace

// Redis evicts keys and serves blocked clients between two commands, but not within a transaction.
bool may_join(const data_command& x, const awaited_keys* awaited) {
  static const auto scopes = make_join_scopes();
  const auto& database = x.origin.database;
  const auto needed
    = database.is_spread() ? join_scope::everywhere : join_scope::numbered_databases;
  return scopes.at(static_cast<std::size_t>(x.spec->id)) >= needed
         && !x.has(data_flag::reply_old) && database.bytes_max == 0
         && (awaited == nullptr || !awaited->may_have(database.id, x.arguments.front()));
}

void join_writes(pipeline_output& out, std::size_t first, const resp_limits& limits) {
  auto rest = std::span{out.requests.data(), out.requests.size()}.subspan(first);
  const auto count_max = join_limit(limits);
  auto kept = first;
  for (; !rest.empty(); ++kept) {
    const auto run = rest.first(joined_length(rest, count_max));
    rest = rest.subspan(run.size());
    if (run.size() > 1)
      join_into_first(run);
    if (run.data() != &out.requests[kept])
      out.requests[kept] = std::move(run.front());
  }
  out.requests.resize(kept);
}

} // namespace troupe::router::redis
