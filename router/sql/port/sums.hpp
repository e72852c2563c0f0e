/// Checks and adds up the results of a write that the SQL proxy has split into *pieces*: one query
/// for each slot (shard). A *global* table is not split, but duplicated in each slot.
#pragma once

#include "router/sql/plan/plan.hpp"
#include "router/sql/protocol/lexer.hpp"
#include "router/sql/protocol/result.hpp"

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// Collects and checks the answers to the pieces of a write, in order. A write to a global table
/// runs in the table's *home* schema, and is repeated in each slot as a *copy*.
struct write_results {
  bool locks_gaps = true;              ///< The isolation level prevents phantom rows.
  bool has_diverged = false;           ///< A copy wrote more rows than its home. Retry.
  std::vector<query_result> answers{}; ///< Omits the answers of copies.
  std::set<std::string> changed{};     ///< The schemas in which rows have changed.

  /// Whether the piece is the copy of a write that has changed nothing.
  [[nodiscard]] bool skips(const sql::plan& plan, std::size_t piece) const;

  /// Records the answer to a piece. If it returns an error, all pieces have to be undone.
  [[nodiscard]] std::optional<sql_error> take(
    const sql::plan& plan, std::size_t piece, query_result x, std::string_view sql_mode);
};

/// The answer to a write whose pieces have given these OKs, or these rows of RETURNING.
/// @param text the SQL of any one piece.
[[nodiscard]] query_result sum_writes(
  const std::vector<query_result>& parts, std::string_view text,
  const sql::syntax& syntax);

/// Converts the error of one piece to the error of the whole write.
[[nodiscard]] sql_error failure_of_piece(const sql_error& x, std::string_view sql_mode);

/// Rewrites a write to see `seconds` as the current time, so that all copies get the same values.
[[nodiscard]] std::string
at_time(std::string_view text, std::string_view seconds, const sql::syntax& syntax);

} // namespace troupe::sql
