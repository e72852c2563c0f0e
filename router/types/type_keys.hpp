/// Where the catalog has the types of stored data.
///
///     types/shop.Item
///     types/table:visitor
#pragma once

#include <string>
#include <string_view>

namespace troupe::router {

inline constexpr auto types_prefix = std::string_view{"types/"};
inline constexpr auto table_types_prefix = std::string_view{"types/table:"};

/// @param service Without group and version.
[[nodiscard]] std::string entity_types_key(std::string_view service);

/// Writes bytes that a key of the catalog cannot have as %XX.
[[nodiscard]] std::string table_types_key(std::string_view table);

} // namespace troupe::router
