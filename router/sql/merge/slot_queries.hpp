/// Builds the queries that each slot (shard) executes for a cross-shard SELECT. An *item* is an
/// entry of the select list; an *operand* is an expression that the slots compute for the merge.
#pragma once

#include "router/sql/merge/clauses.hpp"
#include "router/sql/merge/fields.hpp"
#include "router/sql/merge/shape.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::sql::merging {

/// What the queries of a merge depend on in the client's session.
struct dialect {
  bool is_mysql = false;
  bool checks_groups = true;       ///< ONLY_FULL_GROUP_BY is on, or may be.
  bool checks_zero_dates = true;   ///< NO_ZERO_DATE or NO_ZERO_IN_DATE may be on.
  std::size_t quotient_digits = 4; ///< `div_precision_increment`

  std::size_t sort_bytes = 1024; ///< `max_sort_length`
  std::string results{};         ///< `character_set_results`. Empty if it is not known.

  /// An expression that has the value of `text` in some row of the group.
  [[nodiscard]] std::string any(const std::string& text) const;
};

/// All that is known about a merge before the slots send rows.
struct merge_task {
  const clauses* select = nullptr;
  const std::vector<select_item>* items = nullptr;
  dialect session{};
  row_limit limit{};
  shape form{};                    ///< The operands, and how the merge combines them.
  std::vector<value_type> types{}; ///< The type of each operand.
  std::vector<std::size_t> rounded_items{}; ///< Floats that the text format rounds.
};

/// The indexes of the columns in which the slots send an operand.
struct operand_columns {
  std::size_t key = 0;   ///< The form for sorting and grouping.
  std::size_t value = 0; ///< The form for computing.

  /// This column is 1 if the local time of a TIMESTAMP also stands for another time.
  std::optional<std::size_t> is_ambiguous{};
};

struct partial_query {
  std::string text{};
  std::size_t width = 0;        ///< The number of columns. The items come first.
  std::vector<bool> has_item{}; ///< False: the slots send NULL for this item.
  std::vector<operand_columns> columns{};           ///< One for each operand.
  std::map<std::size_t, std::size_t> exact_items{}; ///< Rounded item to exact column.
  bool is_limited = false; ///< A slot may have more rows than it sends.
};

/// Builds a query for one row: the operands as NULL, their collations, and `character_set_results`.
[[nodiscard]] std::string types_query(const merge_task& task);

/// Builds the query for the rows to merge. A slot sends at most `rows_max` rows.
[[nodiscard]] partial_query
make_partial_query(const merge_task& task, std::uint64_t rows_max);

/// Whether `count_query` counts the rows that a slot would send without a limit.
[[nodiscard]] bool can_count_apart(const merge_task& task);
[[nodiscard]] std::string count_query(const clauses& select);

/// "LIMIT 5", or the form that includes ties.
[[nodiscard]] std::string limit_clause(std::uint64_t count, bool has_ties);

} // namespace troupe::sql::merging
