/// The free space (*room*) of a node's disk, shared by the actors that use the disk. Also tracks
/// which stores (the replicas' databases) need a compaction, and how long the write-ahead log has
/// waited for I/O. `storage/space` measures the disk and frees space. The other actors poll this
/// state when they have work anyway, so they need no messages. Thread-safe.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/time.hpp"
#include "storage/model/store.hpp"
#include "storage/model/work_times.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace troupe::storage {

/// How full a node's disk is, relative to `disk_plan`. The numbers are sent in messages.
enum class disk_level : std::uint8_t {
  ample = 0,
  low = 1, ///< Below the reserve: the replica does not count for writes that add data.
  exhausted = 2, ///< The reserve is nearly used up: it stores only records that delete.
};

/// The free-space thresholds of a disk.
struct disk_plan {
  /// With this reserve or a larger one, log and stores have their usual sizes.
  static constexpr std::uint64_t usual_reserve_bytes = std::uint64_t{1} << 30U;

  std::uint64_t reserve_bytes = usual_reserve_bytes; ///< Less free space is `low`.

  /// With fewer free bytes than this floor, the level is `exhausted`.
  [[nodiscard]] std::uint64_t floor_bytes() const { return reserve_bytes / 8; }

  /// The largest piece of work that needs space before it frees some: a merge of files, or the
  /// records of a replica that the log keeps. None: their usual sizes fit the reserve.
  [[nodiscard]] std::optional<std::uint64_t> work_bytes() const {
    return reserve_bytes < usual_reserve_bytes ? std::optional{reserve_bytes / 4}
                                               : std::nullopt;
  }
};

/// Chooses the reserve: `wanted_reserve_bytes`, or if that is 0, a quarter of the disk up to 1 GiB.
[[nodiscard]] disk_plan
plan_disk(std::uint64_t disk_bytes, std::uint64_t wanted_reserve_bytes);

/// Who waits for log I/O: the writer's sync (`round`), its file worker, or its reader.
enum class log_waiter : std::uint8_t { round, worker, reader };

class disk_room {
public:
  explicit disk_room(const disk_plan& plan) : plan_{plan} {}

  [[nodiscard]] const disk_plan& plan() const { return plan_; }
  [[nodiscard]] disk_level level() const {
    return level_.load(std::memory_order_relaxed);
  }

  /// Whether space should be freed soon: the level was low or worse within the last 10 minutes.
  [[nodiscard]] bool is_tight() const {
    return is_tight_.load(std::memory_order_relaxed);
  }

  /// Updates the level, with hysteresis: it improves only well above its threshold.
  void measured(std::uint64_t free_bytes, time_point now);

  /// Measures the disk, and returns whether new files of `bytes` would leave half of `floor_bytes`
  /// free. Blocks. Returns true if the disk cannot be measured.
  [[nodiscard]] bool has_room_for(disk& files, std::uint64_t bytes, time_point now);

  // -- garbage in stores

  /// Reports that a store was opened or flushed, and whether it deleted rows since the last report.
  void
  store_changed(shard_id shard, const std::shared_ptr<store>& rows, bool has_deleted);

  /// Schedules a compaction of shard `only`, or of all. Returns the affected shards. Never blocks.
  [[nodiscard]] std::vector<shard_id> order_compaction(std::optional<shard_id> only);

  /// Returns a store that should be compacted now, or null. Stores take turns. One that was opened
  /// or has deleted rows is asked for its garbage a minute later. That may block.
  [[nodiscard]] std::shared_ptr<store> take_store_to_compact(time_point now);

  /// Reports how the compaction of a store has ended. Returns its shard, if it still has one.
  std::optional<shard_id> compaction_ended(const store& rows, const error& why);

  /// Returns how the ordered compaction of a shard has ended; none while it waits or runs.
  [[nodiscard]] std::optional<error> outcome_of_compaction(shard_id shard);

  // -- a disk that hangs

  /// Reports since when `who` waits for the disk; none when it does not.
  void log_waits_since(log_waiter who, std::optional<time_point> x) {
    log_waits_since_.at(static_cast<std::size_t>(who))
      .store(x.value_or(time_point::max()), std::memory_order_relaxed);
  }

  /// Returns when the oldest current wait began; `time_point::max()` if nobody waits.
  [[nodiscard]] time_point log_waits_since() const;

  /// How long the work with this disk takes.
  [[nodiscard]] work_times& times() { return times_; }

private:
  struct garbage {
    std::weak_ptr<store> rows;
    bool has_changed = false; // Since its last compaction, like the next two.
    bool has_deleted = false;
    bool is_ordered = false;
    bool may_have_garbage = false; // Since it was last asked.
    time_point ask_at = time_point::max();
    bool is_compacting = false;
    error failure{}; // Of its last compaction.
  };

  [[nodiscard]] std::shared_ptr<store> take_urgent_store();
  [[nodiscard]] std::shared_ptr<store> take_store_to_ask(time_point now);

  const disk_plan plan_;
  std::atomic<disk_level> level_ = disk_level::ample;
  std::atomic<bool> is_tight_ = false;
  std::array<std::atomic<time_point>, 3> log_waits_since_{
    // By `log_waiter`.
    time_point::max(), time_point::max(), time_point::max()};

  std::mutex mutex_; // Guards all below, and changes of the level.
  time_point tight_until_ = time_point::min();
  std::map<shard_id, garbage> stores_;
  shard_id last_compacted_;

  work_times times_; // Has a mutex of its own.
};

} // namespace troupe::storage
