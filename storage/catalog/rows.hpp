/// Builds and parses the row keys of the catalog, the cluster's versioned metadata store:
/// - `e` key: an entry. The version of the row is that of the entry.
/// - `h` key NUL version: a replaced value and the version that it had. The version of
///   the row is the LSN (log index) of the record that has replaced it.
/// - `s`: the size of the catalog, `[u64 entries][u64 their bytes][u64 replaced values]`,
///   little-endian.
///
/// All rows are in `catalog_slot`. The version in a row's key has 8 bytes, big-endian, so that a
/// key's history is ordered by time. Keys contain no NUL, so the rows of two keys never mix.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

/// The value of the row `s`, with which the catalog enforces its limits.
struct catalog_size {
  std::uint64_t entry_count = 0;
  std::uint64_t entry_bytes = 0;   ///< Keys and values, in their gossiped size.
  std::uint64_t history_count = 0; ///< Replaced values that are kept.

  friend bool operator==(const catalog_size&, const catalog_size&) = default;
};

inline constexpr auto catalog_size_row = "s";
[[nodiscard]] std::string encode(const catalog_size& x);

/// Returns zeros for bytes that `encode` does not produce.
[[nodiscard]] catalog_size decode_catalog_size(std::string_view bytes);

[[nodiscard]] std::string entry_row(std::string_view key); ///< Returns `e` + key.

/// Returns the common prefix of a key's history rows. `history_row` appends the version.
[[nodiscard]] std::string history_rows(std::string_view key);
[[nodiscard]] std::string history_row(std::string_view key, std::uint64_t version);

/// Returns the key of an entry's row; none for other rows. The result refers to `row`.
[[nodiscard]] std::optional<std::string_view> key_of_entry(std::string_view row);

/// Returns the version in a history row that begins with `beginning`, the result of
/// `history_rows`; none for other rows.
[[nodiscard]] std::optional<std::uint64_t>
version_of_history(std::string_view row, std::string_view beginning);

} // namespace troupe::storage
