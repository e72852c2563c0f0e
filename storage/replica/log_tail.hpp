/// The in-memory part of a replica's Raft log: which epoch (term) wrote which range, the CONFIG
/// (membership record), and the newest records. An `lsn` is a log index; `base` is the last deleted
/// record, and `end` the newest one. Unapplied records are always in memory. Applied ones stay
/// until `evict`, so that followers that lag a little are served from memory.
#pragma once

#include "storage/model/epoch_history.hpp"
#include "storage/model/record.hpp"

#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

namespace troupe::storage {

class log_tail {
public:
  log_tail() = default;

  /// `config` is the CONFIG before the first of `records`. The last of `records` is
  /// `history.end()`.
  log_tail(
    epoch_history history, shard_config config, const std::vector<record_ptr>& records);

  [[nodiscard]] const epoch_history& history() const { return history_; }
  [[nodiscard]] position base() const { return history_.base(); }
  [[nodiscard]] position end() const { return history_.end(); }
  [[nodiscard]] std::optional<epoch> epoch_at(lsn seq) const {
    return history_.epoch_at(seq);
  }
  [[nodiscard]] bool has(position record) const { return history_.has(record); }

  /// @pre the log has the record.
  [[nodiscard]] position position_of(lsn seq) const { return {*epoch_at(seq), seq}; }

  /// The last CONFIG in the log. It is in force as soon as it is appended. When it is cut
  /// off, the one before it is in force again.
  [[nodiscard]] const shard_config& config() const { return configs_.back().second; }
  [[nodiscard]] lsn config_lsn() const { return configs_.back().first; }

  /// The CONFIG that applied when `last` was the end. @pre `last` is committed.
  [[nodiscard]] const shard_config& config_at(lsn last) const;

  /// @pre `next` directly follows `end()`, and is not of an earlier epoch.
  void append(const record_ptr& next);

  /// @pre the log has the record `last`.
  void truncate_after(lsn last);

  /// Returns the record, or null when it is only on disk.
  [[nodiscard]] const record_ptr* find(lsn seq) const;

  /// Drops the oldest applied records until the rest has at most `bytes_max` bytes. Also drops the
  /// CONFIGs that an applied one has replaced.
  void evict(lsn applied, std::size_t bytes_max);

  /// Notes that the log on disk has deleted the records up to `last`.
  void release_to(lsn last) { history_.release_to(last); }

  /// Returns the total size of the records after `after`.
  /// @pre all of them are in memory.
  [[nodiscard]] std::size_t bytes_after(lsn after) const;

  /// Estimates the memory that the rows changed after `after` take until they are applied:
  /// `bytes_after`, plus the old bytes that delta-encoded changes keep.
  [[nodiscard]] std::size_t load_after(lsn after) const;

private:
  struct entry {
    record_ptr what;
    std::size_t bytes_before = 0; ///< Bytes of all records ever appended before.
    std::size_t load_before = 0;
  };

  void keep(const record_ptr& x);
  [[nodiscard]] const entry* entry_of(lsn seq) const;

  epoch_history history_;
  std::deque<entry> records_;
  std::size_t bytes_total_ = 0;
  std::size_t load_total_ = 0;
  std::vector<std::pair<lsn, shard_config>> configs_{{}};
};

} // namespace troupe::storage
