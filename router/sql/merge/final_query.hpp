/// The last step of a cross-shard SELECT: one server merges the rows of the slots (shards).
/// That server gets only the values that it must compare or compute. Its result refers to the
/// others by row number or sort key, so the client gets the exact bytes that a slot has sent.
/// Call `make_final_query`, execute its `text`, and pass the result to `read_final_result`.
#pragma once

#include "router/sql/merge/fields.hpp"
#include "router/sql/merge/slot_queries.hpp"
#include "router/sql/protocol/result.hpp"

#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace troupe::sql::merging {

struct final_query {
  std::string text{};

  /// For each select-list entry that is a MIN or a MAX: the encoding of its sort key.
  std::vector<std::optional<field>> keys{};
};

/// Builds the query that merges `rows`, the slots' results. Each row has `partial.width` columns.
[[nodiscard]] std::variant<sql_error, final_query> make_final_query(
  const merge_task& task, const partial_query& partial,
  const std::vector<sql_values>& rows);

/// Builds the client's rows, typed as `columns`, from the slots' `rows` and the query's `result`.
[[nodiscard]] std::variant<sql_error, std::vector<sql_values>> read_final_result(
  const merge_task& task, const final_query& query, std::vector<sql_values> rows,
  query_result result, const std::vector<column_definition>& columns);

/// The error for a result that does not fit its query, as after a concurrent ALTER TABLE.
[[nodiscard]] sql_error unexpected_result();

} // namespace troupe::sql::merging
