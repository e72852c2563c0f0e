/// Conversions that both commands need.
#pragma once

#include "actors/base/error.hpp"
#include "router/sql/advice/advice.pb.h"
#include "router/sql/advice/verdict.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace troupe::sql {

/// Fails with ec::malformed.
[[nodiscard]] expected<advice_basis>
read_sql_basis(const sql::v1::SqlBasisQuery::Reply& x, std::string database);

} // namespace troupe::sql
