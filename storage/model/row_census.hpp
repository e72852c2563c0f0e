/// A *census* is the number and a digest of some rows. Two readers of the same rows compare theirs,
/// so that a scan which has ended early is not taken for all data (docs/internals/rocksdb.md).
#pragma once

#include "storage/model/record.hpp"

#include <cstdint>
#include <limits>
#include <string_view>

namespace troupe::storage {

/// The rows from `from` on and before `end`, in the order of slot, space and key.
struct row_span {
  row_place from{};
  row_place end{}; ///< Its slot may be the one behind the last.
  /// Rows with this version or a later one are left out.
  std::uint64_t version_end = std::numeric_limits<std::uint64_t>::max();

  friend bool operator==(const row_span&, const row_span&) = default;
};

/// Does not depend on the order in which rows are added. Nodes compare their digests, so the
/// formula must not change (docs/internals/formats/shard.md).
struct row_census {
  std::uint64_t count = 0;
  std::uint64_t digest = 0;

  /// Adds a row in the form of `store_rows.hpp`.
  void add(std::string_view stored_key, std::string_view stored_value);
  void add(slot_space in, std::string_view key, const row& value);

  friend bool operator==(const row_census&, const row_census&) = default;
};

/// Counts the rows of a page whose versions are below `version_end`.
[[nodiscard]] row_census census_of(const slot_data& page, std::uint64_t version_end);

/// Returns the next space of the slot, or the first one of the next slot.
[[nodiscard]] slot_space space_after(slot_space x);

} // namespace troupe::storage
