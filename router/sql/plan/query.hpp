/// Reads a SELECT, INSERT, UPDATE or DELETE as far as plans need it: clauses, tables and joins.
///
/// Expressions stay ranges of words. It finds each table, or it gives up.
#pragma once

#include "router/sql/plan/input.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::router::planning {

/// What a FROM names.
struct sql_source {
  sql_named_table table{};  ///< No words for a derived table, a CTE or JSON_TABLE.
  std::string_view alias{}; ///< Or its name.
  std::size_t block = 0;
  std::size_t inner = sql_nowhere; ///< The block of a derived table that has only one.
  bool has_alias = false;
  bool is_nullable = false; ///< It is on the inner side of an outer join.

  [[nodiscard]] bool is_table() const { return !table.words.empty(); }
};

/// Where an expression stands, which decides what its names mean.
struct sql_scope {
  std::size_t block = sql_nowhere;
  sql_range sources{0, sql_nowhere}; ///< An ON sees only the tables that it joins.
  bool has_aliases = false; ///< A name may be that of an item of the select list.
};

/// One SELECT without its UNION, or the outermost part of a write.
struct sql_block {
  sql_range words{};
  sql_scope outer{};
  std::size_t owner = sql_nowhere; ///< The derived table whose `inner` it is.
  sql_range sources{};             ///< With those of the blocks within its FROM.
  std::size_t source_count = 0;    ///< Without those.
  sql_range list{};                ///< Of SELECT or RETURNING.
  sql_range group{};
  sql_range order{};
  bool is_in_expression = false;
  bool is_distinct = false;
  bool has_aggregate = false;
  bool has_rollup = false;
  bool has_window = false; ///< Or ROWNUM().
  bool has_limit = false;
};

/// A WHERE, or what joins two lists of sources.
struct sql_condition {
  enum class kind : std::uint8_t { expression, using_columns, natural };

  kind what = kind::expression;
  sql_range words{};
  sql_scope scope{};
  sql_range filtered{};   ///< The sources whose rows count only if it holds.
  std::size_t middle = 0; ///< The first source of the right side.
  bool is_right = false;  ///< RIGHT JOIN

  [[nodiscard]] bool is_where() const { return scope.sources.end == sql_nowhere; }
};

struct sql_call {
  std::size_t word = 0; ///< The name of the function.
  std::size_t block = sql_nowhere;
};

struct sql_insertion {
  std::size_t head_end = 0;    ///< Behind the table and its partitions.
  sql_range columns{};         ///< With the brackets.
  std::vector<sql_range> rows; ///< With ROW and the brackets.
  sql_range set{};
  sql_range select{};
  std::string_view row_alias{};
  bool has_column_aliases = false;
  bool replaces = false;
  bool ignores = false;
};

struct sql_query {
  enum class kind : std::uint8_t { select, insert, update, remove, other };

  kind what = kind::select;
  std::vector<sql_source> sources; ///< The table of an INSERT is the first one.
  std::vector<sql_block> blocks;   ///< In the order of their first words.
  std::vector<sql_condition> conditions;
  std::vector<sql_call> calls; ///< Of functions that are not pure, and of DATABASE().
  std::vector<std::size_t> qualifiers; ///< The databases in names of columns.
  std::vector<sql_named_table> sequences;
  std::vector<sql_range> removed; ///< The tables before the FROM or USING of a DELETE.
  sql_range assignments{};        ///< Of UPDATE, or ON DUPLICATE KEY UPDATE.
  sql_insertion insertion{};
  std::size_t main = 0;  ///< The block of a write.
  bool has_into = false; ///< Or PROCEDURE.
  bool has_lock = false;
  bool has_outer_limit = false; ///< Behind a query in brackets.

  /// The block that has exactly these words, or `sql_nowhere`.
  [[nodiscard]] std::size_t block_of(sql_range words) const;
};

/// Reads a statement that begins with SELECT, INSERT or the like.
[[nodiscard]] std::optional<sql_query>
read_sql_query(const sql_plan_input& in, sql_range words);

/// Finds the subqueries and calls in a part of another statement.
[[nodiscard]] std::optional<sql_query>
read_sql_expressions(const sql_plan_input& in, sql_range words);

} // namespace troupe::router::planning
