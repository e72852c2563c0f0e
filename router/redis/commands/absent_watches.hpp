/// Lets WATCH notice that an absent key was created and deleted again, in the database that is
/// spread over all slots.
///
/// No row is left of such a key. So the master remembers which absent keys are watched, and
/// looks them up with each deletion; other writes and reads pay nothing. It is a table of fixed
/// size. A key displaces another with the same place, which then counts as deleted.
///
/// Thread-safe. Memory: 512 KiB, from the first `begin` on.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

class absent_watches {
public:
  /// `seed` must differ between nodes and between starts.
  explicit absent_watches(std::uint64_t seed);

  /// Returns a negative number for `was_deleted`.
  [[nodiscard]] std::int64_t begin(std::string_view key);

  /// Whether `begin` was ever called. Until then, `deleted` has no effect.
  [[nodiscard]] bool is_used() const { return is_used_.load(std::memory_order_acquire); }

  void deleted(std::string_view key);

  /// Whether the key was deleted since `begin` has returned `since`. False if that was on
  /// another node, because this one cannot know.
  [[nodiscard]] bool was_deleted(std::string_view key, std::int64_t since) const;

private:
  /// A cell has the mark of its key, or 0, in the upper half, and counts its changes in the lower.
  struct place {
    std::size_t index;
    std::uint64_t mark;
  };

  [[nodiscard]] place place_of(std::string_view key) const;
  [[nodiscard]] std::int64_t version_of(std::uint64_t cell) const;

  std::uint64_t seed_;
  std::uint64_t node_mark_; // The upper half of each version.
  std::once_flag made_;
  std::atomic<bool> is_used_ = false;
  std::vector<std::atomic<std::uint64_t>> cells_;
};

} // namespace troupe::router::redis
