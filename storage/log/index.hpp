/// Locates one replica's Raft records in the segments (files) of the write-ahead log that all
/// replicas of a node share. It indexes only *stretches*: some 64 KiB of a segment, which also
/// contain frames (batches of records) of other replicas. A reader searches the record's stretch.
/// So a replica needs at most 2 MiB of memory per GiB of log, however small its records are.
#pragma once

#include "storage/log/frame.hpp"
#include "storage/model/epoch_history.hpp"

#include <cstdint>
#include <vector>

namespace troupe::storage {

/// The maximum length of a stretch, unless it has only one frame.
inline constexpr std::uint64_t stretch_bytes_max = std::uint64_t{64} << 10;

/// A byte range in a segment.
struct log_place {
  segment_number in;
  std::uint64_t begin = 0;
  std::uint64_t end = 0;

  [[nodiscard]] std::uint64_t bytes() const { return end - begin; }
};

/// Consecutive records of one epoch (Raft term) that are close together. An `lsn` is a log index.
struct stretch {
  lsn first;
  lsn last;
  epoch at;
  log_place where;              ///< From the first to the last frame.
  std::uint64_t live_bytes = 0; ///< Size of the frames of this replica.
};

class log_index {
public:
  /// The index of a log without records, which continues behind `base`.
  explicit log_index(position base = {}) : base_{base}, end_{base} {}

  [[nodiscard]] position base() const { return base_; } ///< Precedes the first record.
  [[nodiscard]] position end() const { return end_; }   ///< The last record.

  /// Returns all stretches, ascending by LSN.
  [[nodiscard]] const std::vector<stretch>& stretches() const { return stretches_; }

  /// Whether each record between `base` and `end` has a place. Always true, except for
  /// damaged logs and during recovery.
  [[nodiscard]] bool complete() const;

  /// Returns the stretch that contains a record; null if there is none.
  [[nodiscard]] const stretch* find(lsn seq) const;

  /// Returns the epoch and LSN of a record from `base` to `end`. @pre `complete()`.
  [[nodiscard]] position position_of(lsn seq) const;

  /// Returns which records belong to which epoch. @pre `complete()`.
  [[nodiscard]] epoch_history history() const;

  /// Returns the last record that must go so that the rest has at most `bytes_max` bytes;
  /// `base` if nothing must go. O(stretches).
  [[nodiscard]] lsn last_beyond(std::uint64_t bytes_max) const;

  /// Adds the records from `first` to `last`, which become the end of the log.
  void append(position first, lsn last, const log_place& where);

  /// Notes a new place of records that the log has already.
  void move(position first, lsn last, const log_place& where);

  /// Sets the ends of the log, and forgets the records outside.
  void limit_to(position base, position end);

private:
  void forget(lsn first, lsn last);

  position base_;
  position end_;
  std::vector<stretch> stretches_;
};

} // namespace troupe::storage
