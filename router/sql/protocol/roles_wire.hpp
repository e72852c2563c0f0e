/// Reads and writes the entry of the catalog with the roles of a group.
#pragma once

#include "actors/base/error.hpp"
#include "router/sql/protocol/roles.hpp"

#include <string>
#include <string_view>

namespace troupe::sql {

/// Returns the key of the entry.
[[nodiscard]] std::string roles_key(std::string_view group);

/// Fails with ec::malformed.
[[nodiscard]] expected<published_roles> read_sql_roles(std::string_view value);

/// The entry of a group without a supervisor, for tests.
[[nodiscard]] std::string print_sql_roles(const published_roles& x);

} // namespace troupe::sql
