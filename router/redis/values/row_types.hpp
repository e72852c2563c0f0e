/// The type tags of the *rows* (key-value records) in which Redis commands store their values.
/// docs/internals/formats/store.md has their bytes, and the numbers that are reserved. Other
/// folders may store rows of other types.
#pragma once

#include "storage/model/families.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace troupe::router::redis {

inline constexpr std::uint8_t string_row = 1;

// Values whose elements are in the row of their key.
inline constexpr std::uint8_t small_hash_row = 32;
inline constexpr std::uint8_t small_list_row = 33;
inline constexpr std::uint8_t small_set_row = 34;
inline constexpr std::uint8_t small_sorted_set_row = 35;
inline constexpr std::uint8_t small_stream_row = 36;

// Values that own a *family* of further rows. A large hash is a `storage::owner_row`.
inline constexpr std::uint8_t list_row = 65;
inline constexpr std::uint8_t set_row = 66;
inline constexpr std::uint8_t sorted_set_row = 67;
inline constexpr std::uint8_t stream_row = 68;

// Bookkeeping of a database other than 0. The version of a mark tells WATCH of a created key.
inline constexpr std::uint8_t database_mark_row = 63;
inline constexpr std::uint8_t database_head_row = 95; ///< Owns the index of the keys.

/// The first version of the shard log's format with lists, sets, zsets, streams and databases > 0.
inline constexpr auto collections_format = std::uint32_t{4};

enum class value_type : std::uint8_t {
  unknown,
  string,
  hash,
  list,
  set,
  sorted_set,
  stream
};

[[nodiscard]] constexpr value_type value_type_of(std::uint8_t row_type) {
  switch (row_type) {
    case string_row:
      return value_type::string;
    case small_hash_row:
    case storage::owner_row:
      return value_type::hash;
    case small_list_row:
    case list_row:
      return value_type::list;
    case small_set_row:
    case set_row:
      return value_type::set;
    case small_sorted_set_row:
    case sorted_set_row:
      return value_type::sorted_set;
    case small_stream_row:
    case stream_row:
      return value_type::stream;
    default:
      return value_type::unknown;
  }
}

[[nodiscard]] constexpr bool needs_collections_format(std::uint8_t row_type) {
  return value_type_of(row_type) > value_type::hash || row_type == database_head_row;
}

/// Returns the name that the command TYPE reports.
[[nodiscard]] constexpr std::string_view to_string(value_type x) {
  constexpr auto names = std::to_array<std::string_view>(
    {"unknown", "string", "hash", "list", "set", "zset", "stream"});
  return names.at(static_cast<std::size_t>(x));
}

/// @param x a `storage::row` or `storage::row_ref`
template <class Row>
[[nodiscard]] bool is_string(const Row& x) {
  return x.type == string_row;
}

} // namespace troupe::router::redis
