/// Plans the disk reads of a shard's outbox (its durable queue of outgoing messages), which may not
/// fit into memory. Tracks which hash slots have messages only on disk. The owner polls `next`.
/// A *lane* is a queue of messages that must arrive in order (`outbox_lanes`). Keys do not sort in
/// that order, so the first message of a lane is known only after its whole slot is read.
/// Does no I/O. Not thread-safe. Memory: O(slots x services) while messages do not fit into memory.
#pragma once

#include "actors/base/time.hpp"
#include "router/actors/outbox/outbox_config.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "storage/model/record.hpp"

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace troupe::router {

class outbox_reading {
public:
  struct page { ///< A request to read one batch of rows.
    message_place from;
    slot last; ///< The last slot to read.
    /// The page begins a scan, which will find all that was left on disk in its slots.
    bool is_first = false;
  };

  /// Whether a service has few messages in memory.
  using has_room = std::function<bool(const std::string& service)>;

  /// At first, all slots are unread. @pre `config` outlives the object.
  explicit outbox_reading(const outbox_config& config) : config_{&config} {}

  void slots_arrived(const storage::slot_range& x) { unread_.push_back(x); }

  /// Records that a message for `service` did not fit into memory, so its slot must be read again.
  void left_on_disk(slot in, const std::string& service, time_point now);
  /// Like `left_on_disk`, when no other message of the lane is in memory. Until the slot is read
  /// again, a new message must not be treated as the first of its lane.
  void lane_left_on_disk(slot in, const std::string& service, time_point now);
  /// Records that a lane has left memory before its slot was read to the end.
  void lane_left_unsure(slot in, const std::string& service);
  /// Asks to read the slot soon, because a lane waits for it.
  void hurry(slot in) { wanted_.insert(in); }

  /// Whether a whole lane of `service` may be on disk, where no planned page will find it.
  [[nodiscard]] bool may_lack_lane(slot in, const std::string& service) const;
  /// Whether pages are planned that may have messages of a lane that is not in memory.
  [[nodiscard]] bool may_bring_lane(slot in, const std::string& service) const;
  /// Whether the slot is being read, or was never read.
  [[nodiscard]] bool is_pending(slot in) const;
  /// Whether a scan of the slot is yet to begin, and `wake_at` or a page leads to it.
  [[nodiscard]] bool will_scan(slot in) const;

  /// Returns the page to read now, if any. Report with `page_read` or `page_failed`.
  [[nodiscard]] std::optional<page> next(time_point now, const has_room& room_for);
  /// Reports a page, and where the next one begins. Returns the slots that are now fully read.
  [[nodiscard]] std::optional<storage::slot_range>
  page_read(std::optional<message_place> next_from);
  void page_failed(time_point now);

  [[nodiscard]] bool is_reading() const { return reading_; }
  [[nodiscard]] time_point wake_at() const; ///< When to call `next` again.

private:
  struct scan {
    storage::slot_range rest; // Not known to be complete.
    message_place from;
    bool is_first_time = false;
    std::set<std::string> services{}; // A repeated scan may bring their lanes.
  };

  [[nodiscard]] bool is_unread(slot in) const;
  [[nodiscard]] std::optional<slot> choose(time_point now, const has_room& room_for);
  void begin(const storage::slot_range& slots, bool is_first_time);

  const outbox_config* config_;
  std::deque<storage::slot_range> unread_{{slot{0}, slot{storage::slot_count - 1}}};
  std::optional<scan> scan_;
  bool reading_ = false;
  time_point read_at_ = time_point::min(); // After a page has failed.

  std::map<std::string, std::set<slot>> gaps_; // Slots with messages on disk, by service.
  std::map<slot, std::set<std::string>> absent_; // Services with whole lanes on disk.
  slot last_gap_{0};                             // Slots take turns.
  std::optional<time_point> refill_at_;          // The memory was full a moment before.

  std::set<slot> wanted_; // They become urgent together, once per `retry_after`.
  std::set<slot> urgent_;
  time_point urgent_at_ = time_point::min();

  std::set<slot> sweep_; // All gaps are read once per `retry_after_max`.
  time_point sweep_at_ = time_point::max();
};

} // namespace troupe::router
