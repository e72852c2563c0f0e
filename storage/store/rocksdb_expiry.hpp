/// Finds the rows whose TTL has passed in a replica's database, so that they can be deleted.
/// Rows in RocksDB files have an entry in an index of expiry times (`own_row::expiry`), and each
/// in-memory write buffer has the times of its own rows. Both are hints; the row's own time counts.
/// Not thread-safe. All functions may throw `unreadable_row`.
#pragma once

#include "storage/model/store.hpp"
#include "storage/store/change_buffer.hpp"
#include "storage/store/rocksdb_rows.hpp"

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

using space_set = std::bitset<256>; ///< A set of key spaces, by `index_of`.

[[nodiscard]] inline std::size_t index_of(space x) { return static_cast<std::size_t>(x); }

/// Returns the index key for a row that expires at `at_ms`. `of_row` must be its full `row_key`.
[[nodiscard]] std::string expiry_key(std::uint64_t at_ms, std::string_view of_row);

[[nodiscard]] bool is_expiry_key(std::string_view key);

class expiry_search {
public:
  /// Call it first. Finds the index's beginning, and returns the key spaces that it may cover.
  [[nodiscard]] space_set start(const rocksdb_rows& rows);

  /// No row expires before this time.
  [[nodiscard]] std::uint64_t next_ms() const { return next_ms_; }

  /// Reports that a row which expires at `at_ms` was written to a buffer.
  void buffered(std::uint64_t at_ms) { next_ms_ = std::min(next_ms_, at_ms); }

  /// Reports that a flush has added index entries, of which `first_key` is the smallest.
  void stored(const std::string& first_key);

  /// Returns up to `count_max` rows that have expired by `wall_ms`. `open` and `flushing` (may be
  /// null) are the buffers of `rows`. Deletes stale index entries by writing to `open`, and does
  /// not publish these changes.
  [[nodiscard]] expired_rows find(
    const rocksdb_rows& rows, change_buffer& open, change_buffer* flushing,
    std::uint64_t wall_ms, std::size_t count_max);

private:
  class run;

  std::uint64_t next_ms_ = no_expiry;

  // The index has no entry before this key; none if it has none at all. A search begins here,
  // because RocksDB is slow at skipping deleted rows.
  std::optional<std::string> first_key_;
};

} // namespace troupe::storage
