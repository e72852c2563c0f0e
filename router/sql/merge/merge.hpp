/// Answers a SELECT on several slots (shards) whose rows have to be compared, counted or summed.
///
/// troupe compares no values. Each slot executes a partial query, and a server executes the
/// final one over their rows. The caller executes the rounds that `next` returns, in the
/// client's session, and passes their results to `take`.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/sql/map/map.hpp"
#include "router/sql/protocol/lexer.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/protocol/settings.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::sql {

/// A query around the merged one that depends only on the number of its rows.
struct outer_query {
  std::string before{}; ///< The text up to the opening bracket.
  std::string behind{}; ///< The text after the merged query.
  bool counts = false;  ///< It selects COUNT(*) from the rows. Otherwise it has EXISTS.
};

/// One SELECT, without UNION or WITH. Its subqueries and joins stay within a slot. The planner
/// has refused windows, variables and whatever else depends on the rows of other slots.
struct merge_query {
  std::string_view text;   ///< Qualifies its tables with `schema`, in backticks.
  std::string_view schema; ///< One of the slots.
  const sharded_database& database;
  sql::syntax syntax{};
  sql::settings settings{};    ///< The session's variables. May be empty.
  std::size_t bytes_max = 0;   ///< Limits the partial results together.
  bool needs_all_bits = false; ///< FLOAT and DOUBLE(M, D) must not be rounded as texts.
  std::optional<outer_query> outer{};
};

struct merge_round {
  enum class where : std::uint8_t {
    slots,    ///< Each slot of the statement. The results come in any order.
    one_slot, ///< Any of them.
  };
  where at = where::slots;
  slot_text text;            ///< The query. `text.in(schema)` gives the SQL for one slot.
  std::size_t bytes_max = 0; ///< Limits all answers; beyond it, use `merge_too_large`.
};

class merge : public noncopyable {
public:
  virtual ~merge() = default;

  /// Returns the next query to execute. None: `answer` is ready.
  /// @pre all results of the former round have been taken.
  [[nodiscard]] virtual std::optional<merge_round> next() = 0;

  /// Takes one result of the round. A returned error ends the merge, and is the client's answer.
  /// @pre `x` is no error.
  [[nodiscard]] virtual std::optional<sql_error> take(query_result x) = 0;

  /// The columns and rows that a single server would send. Call it once.
  [[nodiscard]] virtual query_result answer() = 0;

  /// What FOUND_ROWS() gives afterwards.
  [[nodiscard]] virtual std::uint64_t found_rows() const = 0;

  /// Describes the partial and the final query for people. May be called before `next`.
  [[nodiscard]] virtual std::vector<std::string> outline() const = 0;
};

/// Returns a refusal, a merge, or null if the rows of the slots only have to be appended.
/// The merge keeps nothing of `x` by reference.
[[nodiscard]] std::variant<sql_error, std::unique_ptr<merge>>
make_merge(const merge_query& x);

[[nodiscard]] sql_error merge_too_large(std::size_t bytes_max);

} // namespace troupe::sql
