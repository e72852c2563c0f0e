/// Stores a collection, such as a Redis hash, as a *family* of rows (key-value pairs) in a shard.
///
/// The *owner* is the row under the user's key, in the namespace `space::keys`. Its type marks it
/// as an owner, and its bytes begin with the family's id. The other rows are in `space::fields` of
/// the same hash slot. Their keys begin with that id, and are longer.
///
/// No id is used twice in a slot. So one change deletes a family of any size: a write that deletes
/// or replaces the owner also adds `end_of_family`, and the database then deletes the other rows.
/// Until then these are unreachable, because no owner has their id.
#pragma once

#include "storage/model/record_view.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

/// `row::type` of the owner of a hash. Every version of the data format supports it.
inline constexpr std::uint8_t owner_row = 2;

/// Whether rows of this type own a family. The range is for further kinds of values, so that
/// expiry, deletion and restores need not know them.
[[nodiscard]] constexpr bool owns_family(std::uint8_t type) {
  return type == owner_row || (type >= 64 && type < 96);
}

inline constexpr std::size_t family_id_bytes = 8;

/// The key of the row with the last id that was given to a family of the slot. It is in
/// `space::fields`, and shorter than any id.
inline constexpr auto last_family_key = std::string_view{"last"};

/// Returns the id of the family that the row owns; empty if it owns none.
/// @param x a `row` or `row_ref`
template <class Row>
[[nodiscard]] std::string_view family_of(const Row& x) {
  if (!owns_family(x.type) || x.bytes.size() < family_id_bytes)
    return {};
  return std::string_view{x.bytes}.substr(0, family_id_bytes);
}

/// Returns the id that follows `id` in the order of bytes.
[[nodiscard]] inline std::string family_after(std::string id) {
  for (auto i = id.rbegin(); i != id.rend() && ++*i == 0;)
    ++i;
  return id;
}

/// The change that deletes all rows of a family except its owner.
[[nodiscard]] inline effect end_of_family(std::string_view id) {
  return {std::string{id}, std::nullopt, space::fields};
}

[[nodiscard]] inline bool ends_family(const effect_view& x) {
  return x.space == space::fields && !x.has_value && x.key.size() == family_id_bytes;
}

} // namespace troupe::storage
