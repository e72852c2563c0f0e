/// The last step of a cross-shard SELECT: one server merges the rows of the slots (shards).
///
/// That server gets only the values that it must compare or compute. Its result refers to the
/// others by row number or sort key, so the client gets the exact bytes that a slot has sent.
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

  /// For each item that is a MIN or a MAX, the field of its key.
  std::vector<std::optional<field>> keys{};
};

/// Builds the query that merges `rows`, the results of `partial`. Each must have its `width`.
[[nodiscard]] std::variant<sql_error, final_query> make_final_query(
  const merge_task& task, const partial_query& partial,
  const std::vector<sql_values>& rows);

/// Makes the rows of the answer, with the types of `columns`, from the result of the query.
[[nodiscard]] std::variant<sql_error, std::vector<sql_values>> read_final_result(
  const merge_task& task, const final_query& query, std::vector<sql_values> rows,
  query_result result, const std::vector<column_definition>& columns);

/// The error for a result that does not fit its query, as after a concurrent ALTER TABLE.
[[nodiscard]] sql_error unexpected_result();

} // namespace troupe::sql::merging
