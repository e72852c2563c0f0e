/// Reads rows as they are stored, with their versions. A later write can name a version as
/// its precondition (`has_version`), so that it changes nothing if the row has changed.
#pragma once

#include "storage/model/evaluator.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// Asks for rows by their keys. Expired rows that are not deleted yet are returned, too.
struct row_fetch {
  storage::space space = storage::space::app;
  bool without_bytes = false; ///< Only their versions are wanted.

  friend bool operator==(const row_fetch&, const row_fetch&) = default;
};

/// Returns the reply to a fetch, which `decode_rows` reads.
[[nodiscard]] std::string fetch_rows(
  const row_fetch& what, slot in, const std::vector<std::string>& keys,
  const row_view& rows);

/// Returns one element for each key, in their order; none for a row that does not exist.
/// Fails with ec::corrupt.
[[nodiscard]] expected<std::vector<std::optional<row>>>
decode_rows(std::string_view reply);

} // namespace troupe::storage
