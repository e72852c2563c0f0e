/// Blocks clients, scheduled jobs and message delivery at a shard while a backup is restored to it.
///
/// A restore closes each shard by writing a *mark*: one row in the shard's first hash slot. It
/// opens the shard by deleting the row. Both are ordinary Raft log records, so they survive
/// restarts and failovers. A closed shard begins no move of slots, so its first slot is fixed.
///
/// Restores are numbered. A shard accepts only the writes of the restore that has closed it
/// last, so a late write of an earlier one changes nothing.
///
/// The store of an open shard has no trace of its last restore. So a closing write has a *fence*: a
/// log index that the shard had committed before the catalog confirmed that the restore still runs.
/// The end of that restore lies behind the fence. A replica refuses the write unless it has seen
/// all records from there on.
///
/// Does no I/O and is not thread-safe. Cost: O(1) for a request or a record.
/// Source: docs/internals/decisions/0019-backups.md.
#pragma once

#include "storage/model/data.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// The key of the mark, in `space::app`. Its bytes are the number of the restore, in decimal.
inline constexpr auto restore_mark_key = std::string_view{"restore"};

/// Build the writes with which the restore `number` closes a shard, opens it, and stores the row
/// changes `effects`. Send the first two to the shard's first slot. Releases up to 0.4 send no
/// `fence`, and ignore it.
[[nodiscard]] conditional_write
closing_write(std::uint64_t number, std::optional<lsn> fence = std::nullopt);
[[nodiscard]] conditional_write opening_write(std::uint64_t number);
[[nodiscard]] conditional_write
restoring_write(std::uint64_t number, std::vector<effect> effects);

/// Returns the number of the restore that has closed the shard with these rows, if one has.
[[nodiscard]] std::optional<std::uint64_t>
restore_in(const row_view& rows, const slot_ownership& slots);

class restore_gate {
public:
  /// What `admit` must know of the replica.
  struct replica_info {
    lsn applied; ///< The last log index that the database (*store*) has applied.
    const slot_ownership* slots = nullptr; ///< As of `applied`.
    bool slots_are_current = false; ///< No record behind `applied` can change them.
  };

  /// Starts over with a new store, which has the log up to `applied`. `closed_by` is the result of
  /// `restore_in` for that store.
  void reset(std::optional<std::uint64_t> closed_by, lsn applied);

  /// Call it for each record that is appended to the log. `applied` is as in `replica_info`.
  void appended(const record& x, lsn applied);

  /// Call it when the log's records after `last` are removed.
  void truncated(lsn last);

  /// A shard is closed as soon as its log has the mark, and open again only when its store has
  /// everything that the restore has written.
  [[nodiscard]] bool is_closed(lsn applied) const;

  /// Returns the record that opens the shard, while the store lacks it.
  [[nodiscard]] std::optional<lsn> opens_at(lsn applied) const;

  /// Returns `ok` if the replica may handle the request, or else the answer to it.
  [[nodiscard]] answer_status
  admit(const data_request& x, const replica_info& replica) const;

private:
  struct change {
    lsn at;
    std::uint64_t restore = 0;
    bool closes = false;
  };

  [[nodiscard]] answer_status admit_restore(
    std::uint64_t number, const conditional_write& x, slot in,
    const replica_info& replica) const;

  std::vector<change> changes_; // Ascending.
  lsn seen_after_;              // The marks up to here are unknown.
};

} // namespace troupe::storage
