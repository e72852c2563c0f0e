/// Lists the objects that have the rows of one shard in one backup.
#pragma once

#include "actors/base/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

struct stored_piece {
  std::string sha256;      ///< Of its content.
  std::uint64_t bytes = 0; ///< Of its object.
};

/// The rows that differ from the layers below, and the deletions.
struct row_layer {
  std::string backup{};          ///< The one that has uploaded it.
  std::uint64_t plain_bytes = 0; ///< Of the content of `rows`.
  std::vector<stored_piece> rows{};

  /// The same entries with a hash for each value. The next backup downloads only these.
  std::vector<stored_piece> digests{};
};

struct shard_index {
  std::uint64_t live_bytes = 0;    ///< The `plain_bytes` of one layer with all rows.
  std::vector<row_layer> layers{}; ///< The oldest first.
};

[[nodiscard]] std::string to_text(const shard_index& x);
[[nodiscard]] expected<shard_index> parse_shard_index(std::string_view text);

} // namespace troupe::storage
