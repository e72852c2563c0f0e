/// Records which epoch (Raft's term) wrote which range of a shard's log, with one entry per epoch,
/// also for deleted records. *Master*, *slave* and `lsn` are leader, follower and log index.
///
/// It answers three questions without reading the log: the epoch of a record, whether two logs have
/// the same record, and where two logs begin to differ. An epoch has one master, and a master only
/// appends. So if two logs have a record of the same epoch, they are equal up to it, and comparing
/// their histories shows where they differ, in one round trip.
///
/// Source: Kafka's leader epochs (KIP-101, KIP-279). Cost: O(log epochs); comparing two
/// histories is O(epochs).
#pragma once

#include "storage/model/position.hpp"

#include <optional>
#include <span>
#include <vector>

namespace troupe::storage {

/// The first record of an epoch in a log.
struct epoch_start {
  epoch at;
  lsn first;

  friend bool operator==(const epoch_start&, const epoch_start&) = default;
};

class epoch_history {
public:
  /// Creates the history of an empty log that begins after `base`.
  explicit epoch_history(position base) : base_{base}, end_{base} {}

  /// Creates the history of an empty log that begins with record 1.
  epoch_history() = default;

  /// The last record before the beginning of the log; {0, 0} if nothing was deleted.
  [[nodiscard]] position base() const { return base_; }

  /// The last record.
  [[nodiscard]] position end() const { return end_; }

  /// Extends the log up to `last`. All new records have the epoch of `last`.
  /// @pre `last` is after `end()`, and not of an earlier epoch.
  void append(position last);

  /// Removes all records after `last`.
  /// @pre base().seq <= last <= end().seq.
  void truncate_after(lsn last);

  /// Notes that the log has deleted its records up to `new_base`.
  /// @pre base().seq <= new_base <= end().seq.
  void release_to(lsn new_base);

  /// Adds what is known of the epochs before the beginning of the log. `earlier` ascends,
  /// and may overlap with the log.
  void add_earlier(std::span<const epoch_start> earlier);

  /// Returns the epoch of a record; none before `base` or after `end`.
  [[nodiscard]] std::optional<epoch> epoch_at(lsn seq) const;

  /// Whether the log has this record, or begins right after it.
  [[nodiscard]] bool has(position record) const {
    return epoch_at(record.seq) == record.at;
  }

  /// Returns the entries from the one of `seq` on, as far as they are known. A slave sends
  /// them so that its master can find where the logs differ. Entries before the slave's
  /// commit are not needed, because every later master has all committed records.
  [[nodiscard]] std::vector<epoch_start> tail_from(lsn seq) const;

private:
  position base_;
  position end_;
  std::vector<epoch_start> starts_; // Ascending by epoch and by record.

  [[nodiscard]] bool knows_base() const {
    return !starts_.empty() && starts_.front().at <= base_.at;
  }
};

/// Returns the last record that a slave's log and `master` have in common; {0, 0} if they
/// share no epoch. `slave` is the result of the slave's `tail_from`, and `slave_end` its `end`.
[[nodiscard]] position common(
  std::span<const epoch_start> slave, position slave_end, const epoch_history& master);

} // namespace troupe::storage
