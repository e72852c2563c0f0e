/// The byte layout of keys and values in a replica's RocksDB (its *store*). *Data* rows hold user
/// data, by hash slot and `space` (key namespace). *Own* rows hold the store's metadata.
/// docs/internals/formats/store.md has the details.
///
///     data  [u16 slot BE][u8 space][key]            = [u8 type][u64 version LE]
///                                                     [u64 expire_at_ms LE][bytes]
///     own   [u16 0xffff][u8 kind][...]              = a protobuf message
///
/// The rows of a slot are one range, first by space and then by the bytes of their keys, so
/// that they can be scanned and deleted together. The store's own rows are behind all others.
#pragma once

#include "storage/model/record.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

inline constexpr std::size_t row_key_prefix_bytes = 3;
inline constexpr std::size_t row_header_bytes = 17;

/// The kinds of the store's own rows. The numbers are on disk.
enum class own_row : std::uint8_t {
  epochs = 0,  ///< The first record of each Raft term. Differs between replicas.
  applied = 1, ///< The last applied log position, and the format version.
  config = 2,  ///< The shard's members and settings.
  slots = 3,   ///< The slots owned.
  client = 4,  ///< A client in the table that deduplicates retried writes.
  node = 5,    ///< A node of the deduplication table.
  replies = 6, ///< The limits of the replies in the deduplication table.
  expiry = 7,  ///< The expiry time of a row; no value.
};

/// Returns the key prefix that exactly the rows of `in` have.
[[nodiscard]] std::string row_prefix(slot_space in);

/// Returns the exclusive upper bound of the keys of `in`.
[[nodiscard]] std::string row_end(slot_space in);

[[nodiscard]] std::string row_key(slot_space in, std::string_view key);

/// Writes the `row_key` into `out`, whose memory it uses again.
void write_row_key(slot_space in, std::string_view key, std::string& out);

/// Parses slot and space from the RocksDB key `stored`; none if it is not the key of a data row.
[[nodiscard]] std::optional<slot_space> place_of(std::string_view stored);

/// Returns the key without the prefix.
/// @pre `stored` begins with a `row_prefix`.
[[nodiscard]] inline std::string_view key_in_slot(std::string_view stored) {
  return stored.substr(row_key_prefix_bytes);
}

/// Returns the first part of a row's value. The bytes of the row follow.
[[nodiscard]] std::array<char, row_header_bytes> row_header(const row& x);
[[nodiscard]] std::array<char, row_header_bytes>
row_header(std::uint8_t type, std::uint64_t version, std::uint64_t expire_at_ms);

/// These parse a RocksDB value, and return false if it is too short. The first skips `row::bytes`.
[[nodiscard]] bool read_row_header(std::string_view stored, row& out);
[[nodiscard]] bool read_row(std::string_view stored, row& out);

/// An entry of the expiry index: the row `of` expires at the Unix time `at_ms`.
struct expiry_row {
  std::uint64_t at_ms = 0;
  row_place of;
};

/// Returns the key of the only row of its kind, or the prefix of all rows of its kind.
[[nodiscard]] std::string own_key(own_row kind);
[[nodiscard]] std::string own_key(const client_id& client);
[[nodiscard]] std::string own_key(const node_id& node);
[[nodiscard]] std::string own_key(const expiry_row& x); ///< Ordered by time.

/// These parse a key that `own_key` has made, and return false if it is of another kind.
[[nodiscard]] bool read_own_key(std::string_view stored, client_id& out);
[[nodiscard]] bool read_own_key(std::string_view stored, node_id& out);
[[nodiscard]] bool read_own_key(std::string_view stored, expiry_row& out);

} // namespace troupe::storage
