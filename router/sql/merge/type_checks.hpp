/// Finds the values of a cross-shard SELECT that merging would change because of their types.
#pragma once

#include "router/sql/merge/shape.hpp"
#include "router/sql/merge/slot_queries.hpp"
#include "router/sql/protocol/result.hpp"

#include <optional>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::sql::merging {

/// Returns a refusal if merging would change a value. `columns` are those of the answer.
[[nodiscard]] std::optional<sql_error>
check_types(const merge_task& task, const std::vector<column_definition>& columns);

/// A prepared statement gets all bits of a FLOAT or a DOUBLE(M, D), but the shards send rounded
/// texts. Returns the indexes of the select-list entries that the shards must also send as DOUBLE.
/// Refuses an entry whose bits depend on whether a server uses a temporary table, which rounds.
[[nodiscard]] std::variant<sql_error, std::vector<std::size_t>>
find_rounded_items(const merge_task& task, const std::vector<column_definition>& columns);

/// Whether the values of a DOUBLE of fixed scale are rounded to that scale.
[[nodiscard]] bool keeps_scale(const operand& x);

/// Returns the error that refuses "an expression of aggregates with `what`" across shards.
[[nodiscard]] sql_error cannot_compute(std::string_view what);

} // namespace troupe::sql::merging
