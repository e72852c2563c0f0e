/// A multi-get of a shard's raw rows (stored values) with their versions, for optimistic locking: a
/// later write can require a version (`has_version`), and then does nothing if the row has changed.
#pragma once

#include "storage/model/evaluator.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// The options of a fetch; its keys travel separately. Expired but undeleted rows are returned too.
struct row_fetch {
  storage::space space = storage::space::app; ///< The key namespace; `app`: services.
  bool without_bytes = false;                 ///< Only their versions are wanted.

  friend bool operator==(const row_fetch&, const row_fetch&) = default;
};

/// Reads `keys` of the hash slot `in` from `rows`, and returns them encoded for `decode_rows`.
[[nodiscard]] std::string fetch_rows(
  const row_fetch& what, slot in, const std::vector<std::string>& keys,
  const row_view& rows);

/// Returns one element for each key, in their order; none for a row that does not exist.
/// Fails with ec::corrupt.
[[nodiscard]] expected<std::vector<std::optional<row>>>
decode_rows(std::string_view reply);

} // namespace troupe::storage
