/// Fires the stored timers of one shard: turns those that are due into messages of the outbox (the
/// durable delivery queue). The shard's master owns one. Timer rows are sorted by due time in each
/// hash slot, and the queue knows only each slot's earliest time. At that time, it reads a page of
/// the slot from there, and replaces the due rows by messages with one write. So it never reads the
/// timers that wait, except for the rest of a page.
/// Does no I/O: the caller performs the output. Not thread-safe.
/// Cost: memory O(slots), however many timers wait; an event O(log slots) and a page.
#pragma once

#include "actors/base/time.hpp"
#include "storage/model/row_scan.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router {

class timer_queue {
public:
  /// The most slots that are read or written at the same time.
  static constexpr auto under_way_max = std::size_t{64};

  struct scan { ///< A read of timer rows. Report with `scanned` or `failed`.
    slot in;
    storage::row_scan what;
  };

  struct write { ///< Fires due timers. Report with `written`, `refused` or `failed`.
    slot in;
    storage::conditional_write what;
    std::vector<std::uint64_t> due_ms; ///< The due times of its timers.
  };

  struct output {
    std::vector<write> writes;
    std::vector<scan> scans;
  };

  /// Registers the timer row `key`. Call it for the earliest timer of each slot that the shard has
  /// or gets, and for each new timer. Then call `tick`.
  void found(slot in, std::string_view key);

  /// Forgets the slots that have moved to another shard.
  void keep_only(const std::function<bool(slot)>& is_here);

  [[nodiscard]] output
  scanned(slot in, const storage::row_page& page, time_point now, wall_point wall);
  [[nodiscard]] output written(slot in, time_point now, wall_point wall);
  /// Reports that a write was rejected, because one of its timers was replaced or cancelled.
  [[nodiscard]] output refused(slot in, time_point now, wall_point wall);
  [[nodiscard]] output failed(slot in, time_point now, wall_point wall);

  /// Starts scans of the slots that are due. Call it when `wait` has passed.
  [[nodiscard]] output tick(time_point now, wall_point wall);

  /// Returns the time until the next `tick`; none if there is nothing to wait for.
  [[nodiscard]] std::optional<duration> wait(time_point now, wall_point wall) const;

  /// The number of slots with waiting timers.
  [[nodiscard]] std::size_t size() const { return due_.size(); }

  /// For `timer_watch`: the slots that are read or written, and whether a timer will be come to.
  [[nodiscard]] std::size_t busy_count() const { return busy_.size(); }
  [[nodiscard]] bool will_read(slot in, std::uint64_t due_ms) const;

private:
  struct busy_slot {
    std::uint64_t from_ms = 0;
    std::optional<std::uint64_t> next_ms{}; // When the rows behind the write are due.
    bool has_left = false;
  };

  void plan(slot in, std::uint64_t due_ms);
  void finish(slot in, std::optional<std::uint64_t> next_ms);

  // No timer of the slot is earlier, except those under way.
  std::map<slot, std::uint64_t> due_;
  // The slots of `due_` that are not busy.
  std::set<std::pair<std::uint64_t, slot>> order_;
  std::map<slot, busy_slot> busy_;
  time_point paused_until_ = time_point::min();
};

} // namespace troupe::router
