/// The hash slots that a shard owns, and the progress of its latest *move*: a migration of slots
/// from a source shard to a target shard. Replicas derive both from the Raft log, so a new leader
/// continues where the old one stopped. A shard takes part in one move at a time, and logs:
///
///     source   freeze, then drop    or, if the move is aborted:  [freeze,] thaw
///     target   receive..., own      or, if the move is aborted:  [receive...,] drop
///
/// A step may be asked for any number of times and arbitrarily late. `judge` accepts it
/// once, and never after a later one.
///
/// Cost: a slot O(log ranges), a record O(ranges). Source: docs/internals/decisions/0017.
#pragma once

#include "storage/model/record.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace troupe::storage {

/// The last step that a shard has logged.
struct move_mark {
  std::uint64_t move = 0; ///< The move's number; later moves have higher ones.
  move_step step = move_step::none;
  slot_range slots{};
  std::uint64_t page = 0; ///< For `receive`: the number of the page of data.

  /// Whether the move is neither completed nor aborted at this shard.
  [[nodiscard]] bool is_open() const {
    return step == move_step::receive || step == move_step::freeze;
  }

  friend bool operator==(const move_mark&, const move_mark&) = default;
};

struct slot_ownership {
  enum class verdict : std::uint8_t {
    next,     ///< The step may be appended.
    repeated, ///< The log has it already.
    refused,  ///< It contradicts the log, usually because it is outdated.
  };

  std::vector<owned_range> owned{}; ///< Ascending; includes frozen (unserved) slots.
  move_mark last{};

  /// Returns null if the shard does not own the slot.
  [[nodiscard]] const owned_range* find(slot x) const {
    const auto found = std::ranges::lower_bound(owned, x, {}, &slot_range::last);
    return found != owned.end() && found->first <= x ? &*found : nullptr;
  }

  /// Whether the slot waits for the decision about a move, to this shard or away from it.
  [[nodiscard]] bool is_moving(slot x) const {
    return last.is_open() && last.slots.contains(x);
  }

  [[nodiscard]] bool serves(slot x) const { return find(x) != nullptr && !is_moving(x); }

  /// Returns the owned slots, with adjacent ranges merged.
  [[nodiscard]] std::vector<slot_range> ranges() const;

  /// Returns how many slots of `x` the shard owns.
  [[nodiscard]] std::size_t count_of(const slot_range& x) const;

  /// Returns an upper bound of the row versions in the slots `x`, if the log ends at `end`.
  [[nodiscard]] std::uint64_t version_max(const slot_range& x, lsn end) const;

  /// Decides whether the step `x` may follow `last`.
  [[nodiscard]] verdict judge(const slot_move_record& x) const;

  /// Applies a log record. Returns false, and changes nothing, if it is not about slots.
  bool apply(const record& x);

  friend bool operator==(const slot_ownership&, const slot_ownership&) = default;
};

/// Returns the slots whose rows the record deletes, or null.
[[nodiscard]] const slot_range* dropped_by(const record& x);

} // namespace troupe::storage
