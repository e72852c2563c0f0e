/// Finds the rows of a store that have expired.
///
/// Rows in files have an entry in the index of expiry times (`own_row::expiry`), and each buffer
/// has the times of its own rows. Both only say where to look: the row decides.
///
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

using space_set = std::bitset<256>;

[[nodiscard]] inline std::size_t index_of(space x) { return static_cast<std::size_t>(x); }

/// Returns the key of the entry for the row with the key `of_row`.
[[nodiscard]] std::string expiry_key(std::uint64_t at_ms, std::string_view of_row);

[[nodiscard]] bool is_expiry_key(std::string_view key);

class expiry_search {
public:
  /// Finds the beginning of the index. Returns the spaces that it may have entries for.
  [[nodiscard]] space_set start(const rocksdb_rows& rows);

  /// No row expires before this time.
  [[nodiscard]] std::uint64_t next_ms() const { return next_ms_; }

  /// A buffer has got a row that expires.
  void buffered(std::uint64_t at_ms) { next_ms_ = std::min(next_ms_, at_ms); }

  /// The index has got entries, from this one on.
  void stored(const std::string& first_key);

  /// As `store::find_expired`. `open` and `flushing` are the buffers of `rows`; the latter may be
  /// null. Removes outdated entries of the index by changes in `open`, and does not publish them.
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
