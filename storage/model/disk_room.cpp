#include "storage/model/disk_room.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::storage {

namespace {

// Whoever makes room goes on deleting after writes have resumed, and expects that space too.
constexpr auto tight_after_low = std::chrono::minutes{10};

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
  auto& x = changed_[shard];
  x.rows = rows;
  x.has_deleted = x.has_deleted || has_deleted;
}

// A compaction needs space before it frees some. Without deletes it frees only overwritten
// rows, which is worth the work only while writes are refused, and not the last space.
std::shared_ptr<store> disk_room::take_store_to_compact() {
  const auto lock = std::lock_guard{mutex_};
  const auto is_due = [this](const auto& x) {
    return level() == disk_level::low || (is_tight() && x.second.has_deleted);
  };
  auto found
    = std::find_if(changed_.upper_bound(last_compacted_), changed_.end(), is_due);
  if (found == changed_.end())
    found = std::ranges::find_if(changed_, is_due);
  if (found == changed_.end())
    return nullptr;
  last_compacted_ = found->first;
  auto result = found->second.rows.lock();
  changed_.erase(found);
  return result;
}

time_point disk_room::log_waits_since() const {
  auto result = time_point::max();
  for (const auto& x : log_waits_since_)
    result = std::min(result, x.load());
  return result;
}

} // namespace troupe::storage
