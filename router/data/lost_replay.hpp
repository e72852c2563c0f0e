/// Decides which *lost records* may be written again: writes that a failover has cut from a
/// replica's log (`storage/log/lost_records.hpp`).
///
/// A command reads and writes one hash slot. So if the surviving log has no write to a slot since
/// the two logs parted, the lost commands would have the same results now. The rows cannot prove
/// that, because an absent row may have been deleted since. The records of a slot are written
/// together or not at all: a push without its pop would bring back a job that was done.
///
/// Call `add` for each lost record, then `see` for the committed records from `next_to_see` on.
/// Does no I/O and is not thread-safe. Cost: about 150 bytes for each lost record.
#pragma once

#include "storage/log/lost_records.hpp"

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::router {

enum class lost_verdict : std::uint8_t {
  replayable,
  // Nothing is missing:
  no_data,
  has_run,
  unacknowledged,
  // Something may be missing, but a replay is not provably safe:
  not_redis,
  changed,
  no_history,
  superseded,
  entangled,
  too_large,
};

/// Returns the word for scripts, and the explanation for people.
[[nodiscard]] std::string_view to_string(lost_verdict x);
[[nodiscard]] std::string_view explanation_of(lost_verdict x);

[[nodiscard]] constexpr bool needs_no_replay(lost_verdict x) {
  return x >= lost_verdict::no_data && x <= lost_verdict::unacknowledged;
}

class lost_replay {
public:
  struct entry {
    storage::position at;
    std::optional<slot> redis_slot{}; ///< Set if the record changes Redis keys.
    /// What is known of the record itself, without regard to its slot.
    lost_verdict alone = lost_verdict::replayable;
  };

  explicit lost_replay(const storage::lost_range& range);

  /// Adds the next record of the range.
  void add(const storage::record& lost);

  /// Notes that nobody misses the record. @pre it was added.
  void settle(lsn seq, storage::lost_fate fate);

  /// Takes a record of the surviving log. After a gap, nothing is replayable.
  void see(const storage::record& x);
  void give_up_history() { has_gap_ = true; }
  [[nodiscard]] lsn next_to_see() const;
  [[nodiscard]] storage::position seen() const { return seen_; }

  /// Whether `see` has not reached the records that have replaced the lost ones.
  [[nodiscard]] bool awaits_history() const {
    return !has_gap_ && seen_.seq < first_.seq;
  }

  /// Only the shard's latest loss is replayed (`is_latest_loss`).
  void set_latest(bool x) { is_latest_ = x; }

  /// Whether a lost record has changed the shard's members or settings.
  [[nodiscard]] bool has_config() const { return has_config_; }

  [[nodiscard]] const std::vector<entry>& entries() const { return entries_; }
  [[nodiscard]] lost_verdict verdict_of(const entry& x) const;

  /// Returns the records to write, by slot.
  [[nodiscard]] std::map<slot, std::vector<lsn>> replayable() const;

  /// Keeps the records of a slot back, because its master finds their rows too large.
  void refuse(slot in);

private:
  using slot_set = std::bitset<storage::slot_count>;

  void keep_back(entry& x, lost_verdict why);

  storage::position first_;
  bool is_catalog_;
  bool has_gap_;
  bool begins_epoch_ = false;
  bool has_config_ = false;
  bool is_latest_ = false;
  storage::position seen_{};
  std::vector<entry> entries_;
  std::map<storage::request_id, lsn> requests_;
  std::map<slot, std::size_t> bytes_;
  slot_set changed_;
  slot_set entangled_;
};

} // namespace troupe::router
