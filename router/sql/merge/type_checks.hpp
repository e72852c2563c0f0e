/// Refuses the formulas whose operands have types that a JSON_TABLE cannot imitate.
#pragma once

#include "router/sql/merge/shape.hpp"
#include "router/sql/merge/slot_queries.hpp"
#include "router/sql/protocol/result.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace troupe::router::merging {

/// @param columns those of the answer.
[[nodiscard]] std::optional<sql_error>
check_types(const merge_task& task, const std::vector<sql_column_definition>& columns);

/// Whether the values of a DOUBLE of fixed scale are rounded to that scale.
[[nodiscard]] bool keeps_scale(const operand& x);

[[nodiscard]] sql_error cannot_compute(std::string_view what);

} // namespace troupe::router::merging
