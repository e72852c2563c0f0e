#include "storage/model/disk_room.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::storage {

namespace {

// Whoever makes room goes on deleting after writes have resumed, and expects that space too.
constexpr auto tight_after_low = std::chrono::minutes{10};

// So a store in which rows are deleted all the time is compacted once a minute at most.
constexpr auto garbage_after = std::chrono::minutes{1};

} // namespace

disk_plan plan_disk(std::uint64_t disk_bytes, std::uint64_t wanted_reserve_bytes) {
  if (wanted_reserve_bytes > 0)
    return {wanted_reserve_bytes};
  if (disk_bytes == 0) // The file system does not say.
    return {};
  return {std::min(disk_bytes / 4, disk_plan::usual_reserve_bytes)};
}

void disk_room::measured(std::uint64_t free_bytes, time_point now) {
  const auto lock = std::lock_guard{mutex_};
  const auto is_below = [&](std::uint64_t threshold, disk_level of) {
    return free_bytes < threshold + (level() >= of ? plan_.reserve_bytes / 8 : 0);
  };
  if (is_below(plan_.floor_bytes(), disk_level::exhausted))
    level_ = disk_level::exhausted;
  else if (is_below(plan_.reserve_bytes, disk_level::low))
    level_ = disk_level::low;
  else
    level_ = disk_level::ample;
  if (level() != disk_level::ample)
    tight_until_ = now + tight_after_low;
  is_tight_ = now < tight_until_;
}

bool disk_room::has_room_for(disk& files, std::uint64_t bytes, time_point now) {
  const auto space = files.space();
  if (!space || space->bytes == 0)
    return true;
  measured(space->free_bytes, now);
  return space->free_bytes >= bytes + plan_.floor_bytes() / 2;
}

void disk_room::store_changed(
  shard_id shard, const std::shared_ptr<store>& rows, bool has_deleted) {
  const auto lock = std::lock_guard{mutex_};
  auto& x = stores_[shard];
  x.may_have_garbage = x.may_have_garbage || has_deleted || x.rows.expired();
  if (
    x.rows.owner_before(rows)
    || rows.owner_before(x.rows)) // A copy has replaced the store.
    x.is_ordered = std::exchange(x.is_compacting, false) || x.is_ordered;
  x.rows = rows;
  x.has_changed = true;
  x.has_deleted = x.has_deleted || has_deleted;
}

std::vector<shard_id> disk_room::order_compaction(std::optional<shard_id> only) {
  const auto lock = std::lock_guard{mutex_};
  auto result = std::vector<shard_id>{};
  for (auto& [shard, x] : stores_)
    if (only.value_or(shard) == shard && !x.rows.expired()) {
      x.is_ordered = true;
      result.push_back(shard);
    }
  return result;
}

std::shared_ptr<store> disk_room::take_store_to_compact(time_point now) {
  if (auto urgent = take_urgent_store())
    return urgent;
  while (auto asked = take_store_to_ask(now))
    if (asked->has_much_garbage())
      return asked;
  return nullptr;
}

std::optional<shard_id> disk_room::compaction_ended(const store& rows, const error& why) {
  auto alive
    = std::vector<std::shared_ptr<store>>{}; // No store is closed under the lock.
  const auto lock = std::lock_guard{mutex_};
  for (auto& [shard, x] : stores_)
    if (alive.emplace_back(x.rows.lock()).get() == &rows) {
      x.is_compacting = false;
      x.failure = why;
      return shard;
    }
  return std::nullopt;
}

std::optional<error> disk_room::outcome_of_compaction(shard_id shard) {
  const auto lock = std::lock_guard{mutex_};
  const auto found = stores_.find(shard);
  if (found == stores_.end() || (found->second.rows.expired() && !found->second.failure))
    return fail(
      ec::wrong_state, "the replica of shard " + to_string(shard) + " has ended");
  const auto& x = found->second;
  if ((x.is_ordered || x.is_compacting) && !x.rows.expired())
    return std::nullopt;
  return x.failure;
}

// Without deletes, a compaction frees only overwritten rows and the garbage from before the start.
// That is worth the work only while writes are refused.
std::shared_ptr<store> disk_room::take_urgent_store() {
  const auto lock = std::lock_guard{mutex_};
  std::erase_if(stores_, [](const auto& x) { return x.second.rows.expired(); });
  const auto is_due = [this](const auto& each) {
    const auto& x = each.second;
    return x.is_ordered || (level() != disk_level::ample && x.has_changed)
           || (is_tight() && x.has_deleted);
  };
  auto found = std::find_if(stores_.upper_bound(last_compacted_), stores_.end(), is_due);
  if (found == stores_.end())
    found = std::ranges::find_if(stores_, is_due);
  if (found == stores_.end())
    return nullptr;
  last_compacted_ = found->first;
  found->second = {.rows = found->second.rows, .is_compacting = true};
  return found->second.rows.lock();
}

// The store that has waited longest goes first.
std::shared_ptr<store> disk_room::take_store_to_ask(time_point now) {
  const auto lock = std::lock_guard{mutex_};
  for (auto& [shard, x] : stores_)
    if (std::exchange(x.may_have_garbage, false))
      x.ask_at = std::min(x.ask_at, now + garbage_after);
  const auto first = std::ranges::min_element(
    stores_, {}, [](const auto& x) { return x.second.ask_at; });
  if (first == stores_.end() || first->second.ask_at > now)
    return nullptr;
  first->second.ask_at = time_point::max();
  return first->second.rows.lock();
}

time_point disk_room::log_waits_since() const {
  auto result = time_point::max();
  for (const auto& x : log_waits_since_)
    result = std::min(result, x.load());
  return result;
}

} // namespace troupe::storage
