#include "storage/shards/damage_alarm.hpp"

#include "actors/base/text.hpp"
#include "storage/log/lost_records.hpp"

#include <cstdint>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

constexpr auto replica_damaged = "replica_damaged";
constexpr auto records_lost = "records_lost";

/// "shard 1", or "shards 1, 2".
template <class Map>
std::string shards_in(const Map& xs) {
  return (xs.size() == 1 ? "shard " : "shards ")
         + join(xs, ", ", [](const auto& x) { return to_string(x.first); });
}

} // namespace

void damage_alarm::replica_is(shard_id shard, const std::optional<std::string>& damage) {
  const auto lock = std::scoped_lock{damaged_mutex_};
  if (damage)
    damaged_.insert_or_assign(shard, *damage);
  else if (damaged_.erase(shard) == 0)
    return;
  if (damaged_.empty())
    return alerts_->end(replica_damaged, node_);
  alerts_->raise(
    {replica_damaged, node_,
     fmt::format(
       "{} has damaged data of {} ({}). The cluster rebuilds it if a majority of the replicas is "
       "whole. If not, as on a single node, see docs/operate/damage.md.",
       node_, shards_in(damaged_), damaged_.begin()->second),
     true});
}

void damage_alarm::tell_losses_to(std::function<void()> auditor) {
  const auto lock = std::scoped_lock{auditor_mutex_};
  auditor_ = std::move(auditor);
}

void damage_alarm::records_may_be_lost() {
  const auto lock = std::scoped_lock{auditor_mutex_};
  if (auditor_)
    auditor_();
}

void damage_alarm::look_for_lost_records() {
  const auto lock = std::scoped_lock{looking_};
  const auto ranges = list_lost_records(*files_, shards_folder_);
  if (!ranges)
    return;
  auto counts = std::map<shard_id, std::uint64_t>{};
  auto total = std::uint64_t{0};
  for (const auto& x : *ranges)
    if (const auto count = count_missed(*files_, shards_folder_, x); count > 0) {
      counts[x.of.shard] += count;
      total += count;
    }
  if (counts.empty())
    return alerts_->end(records_lost, node_);
  alerts_->raise(
    {records_lost, node_,
     fmt::format(
       "{0} has moved {1} record{2} of {3} to lost+found. Clients may have been told that "
       "these writes were done. 'shard lost show {4}' says what they contain and what you can "
       "do. 'shard lost dismiss {4}' ends this alert.",
       node_, total, total == 1 ? "" : "s", shards_in(counts),
       counts.size() == 1 ? to_string(counts.begin()->first) : "SHARD"),
     false});
}

} // namespace troupe::storage
