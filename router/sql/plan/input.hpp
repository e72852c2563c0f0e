/// The input of the planner for sharded SQL: the statement, the session and the sharding map.
#pragma once

#include "router/sql/plan/plan.hpp"
#include "router/sql/syntax/query.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql::planning {

struct plan_input {
  const token_list& words; ///< The statement's tokens. Each `i` below indexes them.
  const plan_context& context;
  const sharding_map& map;
  std::string_view mode{};   ///< `sql_mode`
  std::size_t first = 0;     ///< The word behind EXPLAIN or SET STATEMENT ... FOR.
  bool is_explained = false; ///< The statement is wrapped in EXPLAIN or the like.

  [[nodiscard]] bool has_mode(std::string_view x) const {
    return mode.find(x) != mode.npos;
  }

  [[nodiscard]] table_names names() const { return {words, map, context.database}; }
  /// Reads the table name at token `i`, as `table_names::at` does. An unqualified name belongs to
  /// `database`, or without that argument to the current one.
  [[nodiscard]] std::optional<named_table>
  table_at(std::size_t i, std::string_view database) const {
    return table_names{words, map, database}.at(i);
  }
  [[nodiscard]] std::optional<named_table> table_at(std::size_t i) const {
    return table_at(i, context.database);
  }

  /// Whether the word stands for a sharded database, and is no column of that name.
  [[nodiscard]] bool names_sharded(std::size_t i) const;

  /// Returns a table of the map that a word in `x` may name. Prefers one that is not replicated.
  [[nodiscard]] std::optional<named_table> suspect(range x) const;
};

[[nodiscard]] plan refused_plan(std::string_view reason, std::string_view remedy);

/// Names a table at the start of an error message: "The split table `orders`".
[[nodiscard]] std::string described(const named_table& x);

/// Adds to `plan::databases`, unless it is empty, there already, or a system database.
void add_database(sql::plan& plan, std::string_view database);

/// Adds the string literals of the statement to `plan::mentioned`.
void add_mentions(sql::plan& plan, const token_list& words);

/// Whether the name of a character set or a collation is one of UTF-8. So is an empty one.
[[nodiscard]] bool is_utf8(std::string_view charset);

} // namespace troupe::sql::planning
