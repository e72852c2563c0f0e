#include "apps/lab/chaos/run_record.hpp"

#include "actors/base/text.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>

namespace troupe::lab {

namespace {

using first_acks = std::map<std::uint64_t, std::optional<duration>>; // By shard.

bool is_acknowledged_write(const recorded_operation& x) {
  return x.call != operation_call::read && x.done();
}

/// When each shard first acknowledged a write that was sent after `when`.
first_acks
acks_after(const run_record& x, const std::vector<std::uint64_t>& shards, duration when) {
  auto result = first_acks{};
  for (const auto& [shard, ranges] : x.slots)
    if (!ranges.empty())
      result[shard] = std::nullopt;
  for (std::size_t i = 0; i < x.operations.size(); ++i) {
    const auto& operation = x.operations[i];
    if (!is_acknowledged_write(operation) || operation.invoked < when)
      continue;
    auto& first = result[shards[i]];
    first = std::min(first.value_or(duration::max()), *operation.returned);
  }
  return result;
}

duration alarm_of(const strike& x) {
  using namespace std::chrono_literals;
  const auto kind = x.fault.kind;
  if (kind == fault_kind::kill || kind == fault_kind::restart)
    return 3 * duration{1s}; // Links to a killed process break at once.
  const auto without_nodes
    = kind == fault_kind::kill_all && x.ended ? *x.ended - x.begun : duration::zero();
  return 3 * duration{2'500ms} + without_nodes;
}

write_pause longest(std::size_t place, const strike& after, const first_acks& acks) {
  auto result = write_pause{place, 0, duration::zero(), alarm_of(after)};
  for (const auto& [shard, first] : acks) {
    if (!first)
      return {place, shard, std::nullopt, result.alarm};
    if (*first - after.begun > *result.length) {
      result.shard = shard;
      result.length = *first - after.begun;
    }
  }
  return result;
}

} // namespace

bool kills(fault_kind x) {
  return x == fault_kind::kill || x == fault_kind::kill_all || x == fault_kind::restart
         || x == fault_kind::lost_end || x == fault_kind::power_loss;
}

std::string to_string(const strike& x) {
  auto shown = x.fault;
  shown.at = x.begun;
  shown.target = x.struck() ? join(x.nodes, ", ") : "no node";
  if (x.ended)
    shown.length = *x.ended - x.begun;
  return to_string(shown);
}

std::optional<std::uint64_t> shard_of(const run_record& x, const std::string& key) {
  const auto slot = storage::key_slot(key);
  for (const auto& [shard, ranges] : x.slots)
    if (std::ranges::any_of(ranges, [slot](const auto& r) { return r.contains(slot); }))
      return shard;
  return std::nullopt;
}

std::vector<write_pause> write_pauses(const run_record& x) {
  auto shards = std::vector<std::uint64_t>{};
  for (const auto& operation : x.operations)
    shards.push_back(shard_of(x, operation.key).value_or(0));
  auto result = std::vector<write_pause>{};
  for (std::size_t i = 0; i < x.strikes.size(); ++i)
    if (x.strikes[i].struck())
      result.push_back(
        longest(i, x.strikes[i], acks_after(x, shards, x.strikes[i].begun)));
  return result;
}

} // namespace troupe::lab
