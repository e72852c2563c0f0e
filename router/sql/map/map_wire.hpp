/// Serializes the SQL sharding map (which servers have which schema) for the cluster's metadata
/// store, the catalog, which keeps it under `map_key`.
#pragma once

#include "actors/base/error.hpp"
#include "router/sql/map/map.hpp"

#include <string>
#include <string_view>

namespace troupe::sql {

inline constexpr auto map_key = std::string_view{"sql-map"};

/// Decodes the result of `print_sql_map`. Fails with ec::malformed.
[[nodiscard]] expected<sharding_map> read_sql_map(std::string_view value);

/// Encodes the map. Equal maps give equal bytes.
[[nodiscard]] std::string print_sql_map(const sharding_map& x);

} // namespace troupe::sql
