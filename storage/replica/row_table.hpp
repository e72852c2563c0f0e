/// The row cache of a shard's master (Raft's leader), in front of its database (the *store*). A
/// *block* is one immutable version of a row, and a `slot_space` a hash slot with a key space.
///
/// The changes of a record are here from its append until the store has them. So the master
/// can read what the store does not have yet, and the store can get many records at once.
/// Afterwards the rows stay while there is room, and so do rows that were read from the
/// store. Rows that were not used lately are dropped first.
///
/// Reading a row that is here does not call the store, and takes the same time however many
/// there are. Blocks stay valid, and no row is dropped for room, until `settle`.
///
/// Not thread-safe. Other threads read its `index` (`direct_reads.hpp`).
/// Source: docs/internals/decisions/0010-row-table.md.
#pragma once

#include "storage/model/evaluator.hpp"
#include "storage/model/record_view.hpp"
#include "storage/replica/row_index.hpp"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::storage {

class row_index;

class row_table {
public:
  /// Limits the removed blocks that other threads may still read. Beyond it, `is_congested`.
  static constexpr auto retired_bytes_max = std::size_t{64} << 20;

  /// The rows take about `bytes_max` bytes, unless the store lacks more. `seed` must be secret.
  /// @pre `store` outlives the table. Before the first read, the store has all records that
  /// are not added here.
  row_table(const row_view& store, std::size_t bytes_max, std::uint64_t seed = 0);

  // -- changes

  /// Adds the changes of a record that was appended to the log.
  /// @pre the rows that it patches were read since the last `settle`.
  void add(const record& x);

  /// A write whose changes are added a part at a time.
  struct partial_record {
    explicit partial_record(record_ptr x)
        : of{std::move(x)}, write{*write_in(*of)}, next{write.effects.begin()} {}

    record_ptr of;
    write_view write;
    effect_views::iterator next; ///< The first change that is not added yet.
    bool has_members = false; ///< An added change was to a dependent row (a hash field).
  };

  /// Adds `count` changes at most. Returns whether they were the last.
  /// @pre the record has no patches, and no later record changes its slot meanwhile.
  [[nodiscard]] bool add_part(partial_record& x, std::size_t count);

  /// Reports that the store has applied the log up to index `last`. Touches no row.
  void stored(lsn last);
  void stored(const record& x) { stored(x.at.seq); }

  /// Drops the rows of hash slots that the store has deleted. @pre the store has all their changes.
  void forget(const slot_range& slots);

  /// Drops the rows for which there is no room, and frees blocks. Call it at the end of each event.
  void settle();

  /// Whether a reader on another thread has stalled, so that too much cannot be freed. The
  /// master then takes no requests.
  [[nodiscard]] bool is_congested() const;

  // -- single rows

  /// Returns the cached block of a row, or null.
  [[nodiscard]] const row_block* find(slot_space in, std::string_view key) const;

  /// Caches and returns a row if the store has it in memory; else null. After many misses, it may
  /// return null without asking the store. @pre the row is not cached.
  [[nodiscard]] const row_block* fetch(slot_space in, std::string_view key);

  /// Caches a row that was read from the store; an empty `value` caches its absence.
  /// @pre the row is not here, and has not changed since it was read.
  const row_block&
  keep(slot_space in, std::string_view key, const std::optional<row>& value);

  /// Returns the record that has written the block if the store lacks it; else 0.
  [[nodiscard]] lsn pending(const row_block& x) const {
    return x.at() > stored_ ? x.at() : lsn{0};
  }

  /// Returns the newest record that changes the row and that the store lacks; 0 if there is none.
  [[nodiscard]] lsn pending(slot_space in, std::string_view key) const;

  /// Returns a log index after which the store lacks no change of the slot.
  [[nodiscard]] lsn newest_unstored(slot in) const;

  // -- scans. They do not notice that a family (such as the fields of a hash) was deleted.

  /// Counts the changes of a slot that the store lacks. O(result).
  [[nodiscard]] std::size_t unstored_count(slot in) const;

  /// Returns the rows that the store lacks and whose keys begin with `prefix` and are not less
  /// than `from`, in their order. Cost: O(`unstored_count`), and sorting the result.
  [[nodiscard]] std::vector<const row_block*>
  unstored(slot_space in, std::string_view prefix, std::string_view from) const;

  /// Visits the rows of cache and store in key order, starting at `from`. May wait for the disk.
  void scan(slot_space in, std::string_view from, const row_visitor& visit) const;

  [[nodiscard]] const std::shared_ptr<row_index>& index() const { return index_; }

private:
  /// A change that the store lacks. Only scans use them.
  struct change {
    lsn at;
    std::uint64_t previous = 0; ///< The number of the one before it in the same slot.
    std::uint32_t hash = 0;     ///< Hash of its row.
  };

  void add(const write_view& write, const effect_view& e, lsn at, bool& has_members);
  void add(slot_space in, const effect_view& x, lsn at);
  void end_family(const write_view& write, const effect_view& end, lsn at);
  void mark_family(slot_space in, std::string_view key);

  template <class Visit>
  void for_each_unstored(slot in, const Visit& visit) const;

  const row_view* store_;
  std::size_t bytes_max_;
  std::shared_ptr<row_index> index_;
  lsn stored_;                // The store has the records up to here.
  bool may_shrink_ = true;    // False while the store lacks nearly all rows.
  unsigned cold_surplus_ = 0; // Recent fetches of keys: misses minus hits.
  unsigned skipped_count_ = 0;

  std::deque<change> changes_;
  std::uint64_t first_change_ = 1;         // The number of the front of `changes_`.
  std::vector<std::uint64_t> last_change_; // The newest change of each slot.

  // Slots that are known to lack the row `last_family_key`. Each SET looks for that row.
  std::bitset<slot_count> without_families_;
  row_block::pointer absent_; // Stands for these rows.
};

} // namespace troupe::storage
