/// A prepared statement gets all bits of a FLOAT or a DOUBLE(M, D), but the slots send texts for
/// a merge, which are rounded. So they send such an item again, as a DOUBLE.
#pragma once

#include "router/sql/merge/slot_queries.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/result.hpp"

#include <cstddef>
#include <variant>
#include <vector>

namespace troupe::router::merging {

/// The items that the slots must send again. Refuses one whose bits depend on whether a server
/// uses a temporary table, which rounds.
[[nodiscard]] std::variant<sql_error, std::vector<std::size_t>> find_rounded_items(
  const merge_task& task, const std::vector<sql_column_definition>& columns);

/// Replaces those items in the rows of a slot.
void use_exact_items(const partial_query& query, std::vector<sql_values>& rows);

} // namespace troupe::router::merging
