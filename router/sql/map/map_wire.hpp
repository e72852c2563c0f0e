/// Reads and writes the catalog entry with the sharding map of SQL.
#pragma once

#include "actors/base/error.hpp"
#include "router/sql/map/map.hpp"

#include <string>
#include <string_view>

namespace troupe::sql {

inline constexpr auto map_key = std::string_view{"sql-map"};

/// Fails with ec::malformed.
[[nodiscard]] expected<sharding_map> read_sql_map(std::string_view value);

/// Equal maps give equal bytes.
[[nodiscard]] std::string print_sql_map(const sharding_map& x);

} // namespace troupe::sql
