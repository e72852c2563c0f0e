/// The types of the rows that Redis commands store.
///
/// docs/internals/formats/store.md has their bytes, and the numbers that are reserved. Other
/// folders may store rows of other types.
#pragma once

#include <cstdint>

namespace troupe::router {

inline constexpr std::uint8_t string_row = 1;

/// A hash whose fields are in its own row (`small_hash.hpp`). A larger one is a
/// `storage::owner_row`.
inline constexpr std::uint8_t small_hash_row = 32;

/// @param x a `storage::row` or `storage::row_ref`
template <class Row>
[[nodiscard]] bool is_string(const Row& x) {
  return x.type == string_row;
}

} // namespace troupe::router
