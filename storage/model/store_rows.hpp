/// The keys and values of a store's rows, as bytes. docs/internals/formats/store.md
/// describes them.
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
  epochs = 0,  ///< The first record of each epoch. Differs between replicas.
  applied = 1, ///< The position, and the version of the format.
  config = 2,  ///< The last CONFIG record.
  slots = 3,   ///< The slots owned.
  client = 4,  ///< A client of the deduplication table.
  node = 5,    ///< A node of the deduplication table.
  replies = 6, ///< The limits of the replies in the deduplication table.
  expiry = 7,  ///< The expiry time of a row; no value.
};

/// Returns how the keys of all rows of `in` begin, and no others.
[[nodiscard]] std::string row_prefix(slot_space in);

/// Returns the smallest key behind all rows of `in`.
[[nodiscard]] std::string row_end(slot_space in);

[[nodiscard]] std::string row_key(slot_space in, std::string_view key);

/// Writes the `row_key` into `out`, whose memory it uses again.
void write_row_key(slot_space in, std::string_view key, std::string& out);

/// Returns the slot and the space of a row; none if the key is not that of one.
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

/// Return false if `stored` is too short. The first does not read `row::bytes`.
[[nodiscard]] bool read_row_header(std::string_view stored, row& out);
[[nodiscard]] bool read_row(std::string_view stored, row& out);

/// A row of kind `own_row::expiry`.
struct expiry_row {
  std::uint64_t at_ms = 0;
  row_place of;
};

/// Returns the key of the only row of its kind, or the prefix of all rows of its kind.
[[nodiscard]] std::string own_key(own_row kind);
[[nodiscard]] std::string own_key(const client_id& client);
[[nodiscard]] std::string own_key(const node_id& node);
[[nodiscard]] std::string own_key(const expiry_row& x); ///< Ordered by time.

/// Return false if the key is of another kind.
[[nodiscard]] bool read_own_key(std::string_view stored, client_id& out);
[[nodiscard]] bool read_own_key(std::string_view stored, node_id& out);
[[nodiscard]] bool read_own_key(std::string_view stored, expiry_row& out);

} // namespace troupe::storage
