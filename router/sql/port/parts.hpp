/// The SQL port as a part of a node.
#pragma once

#include "actors/base/error.hpp"
#include "actors/parts/part.hpp"

#include <string>

namespace troupe::sql {

/// One MySQL address in front of a master and its slaves.
[[nodiscard]] parts::part sql_part();

/// Reads the password of `sql.user`. Empty if there is no file. Fails with
/// ec::invalid_config.
[[nodiscard]] expected<std::string> read_sql_password(const std::string& path);

} // namespace troupe::sql
