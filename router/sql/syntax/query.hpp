/// Parses SELECT, INSERT, UPDATE and DELETE, so that the SQL proxy can route them to shards and
/// merge the results. Expressions stay ranges of tokens ("words"). The parser finds every table, or
/// returns nullopt. Blocks and sources are identified by their indexes in `query`.
#pragma once

#include "router/sql/map/map.hpp"
#include "router/sql/syntax/tokens.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::sql::planning {

/// A table name in a statement. A *split* table is sharded by key; a *global* one is in all shards.
struct named_table {
  range words{};
  std::string_view database{}; ///< The current database, if none is written.
  std::string_view name{};
  const table_layout* layout = nullptr; ///< Null for an ordinary table.

  [[nodiscard]] bool is(table_layout::kind x) const {
    return layout != nullptr && layout->what == x;
  }
  [[nodiscard]] bool is_split() const { return is(table_layout::kind::split); }
  [[nodiscard]] bool is_global() const { return is(table_layout::kind::global); }

  /// Whether the rows are outside the home schema, the database that has the unsharded tables.
  [[nodiscard]] bool is_away() const { return layout != nullptr && !is_global(); }

  /// Whether the table is in the sharding map, but has not been created.
  [[nodiscard]] bool is_missing() const {
    return layout != nullptr && layout->columns.empty();
  }
};

/// A statement, and what the names of its tables mean.
struct table_names {
  const token_list& words;
  const sharding_map& map;
  std::string_view database{}; ///< The current one.

  /// Reads `table` or `database.table` at token `i`. None if there is no name, or if only its
  /// letter case differs from that of a table of the map: some servers ignore the case.
  [[nodiscard]] std::optional<named_table> at(std::size_t i) const;
};

/// Looks up a table by its lower-cased names. Null if not found, or if they have no capitals.
[[nodiscard]] const table_layout* find_table_in_lower_case(
  const sharding_map& map, std::string_view database, std::string_view table);

/// One table or subquery in a FROM clause.
struct table_source {
  named_table table{};          ///< No words for a derived table, a CTE or JSON_TABLE.
  std::string_view alias{};     ///< The table's name, if it has no alias.
  std::size_t block = 0;        ///< The block whose FROM has this source.
  std::size_t inner = no_index; ///< The block of a derived table that has only one.
  bool has_alias = false;
  bool is_nullable = false; ///< It is on the inner side of an outer join.

  [[nodiscard]] bool is_table() const { return !table.words.empty(); }
};

/// Where an expression stands, which decides what its names mean.
struct scope {
  std::size_t block = no_index;
  range sources{0, no_index}; ///< An ON sees only the tables that it joins.
  bool has_aliases = false;   ///< A name may be that of an item of the select list.
};

/// One SELECT without its UNION, or the outermost part of a write.
struct block {
  range words{};
  scope outer{};                ///< The enclosing scope of a subquery.
  std::size_t owner = no_index; ///< The derived table whose `inner` it is.
  range sources{};              ///< Includes the sources of the blocks within its FROM.
  std::size_t source_count = 0; ///< Counts only its own sources.
  range list{};                 ///< The items of SELECT or RETURNING.
  range from{};
  range where{};
  range group{};
  range having{};
  range order{};
  range limit{}; ///< Only this clause and the next include their keywords.
  range lock{};
  bool is_in_expression = false; ///< It is a subquery within an expression.
  bool is_distinct = false;
  bool has_aggregate = false;
  bool has_rollup = false;
  bool has_window = false; ///< ROWNUM() counts, too.
  bool has_limit = false;
};

/// A WHERE, or the condition of a join (ON, USING or NATURAL).
struct row_condition {
  enum class kind : std::uint8_t { expression, using_columns, natural };

  kind what = kind::expression;
  range words{};
  planning::scope scope{};
  range filtered{};       ///< The sources whose rows count only if it holds.
  std::size_t middle = 0; ///< The first source of the right side.
  bool is_right = false;  ///< RIGHT JOIN

  [[nodiscard]] bool is_where() const { return scope.sources.end == no_index; }
};

struct call {
  std::size_t word = 0; ///< The name of the function.
  std::size_t block = no_index;
};

/// The clauses of an INSERT or REPLACE, as token ranges.
struct insertion {
  std::size_t head_end = 0; ///< The token behind the table and its partitions.
  range columns{};          ///< Includes the brackets.
  std::vector<range> rows;  ///< Each includes ROW and the brackets.
  range set{};
  range select{};
  std::string_view row_alias{};
  bool has_column_aliases = false;
  bool replaces = false; ///< REPLACE
  bool ignores = false;  ///< IGNORE, also of an UPDATE.
};

/// A parsed statement.
struct query {
  enum class kind : std::uint8_t { select, insert, update, remove, other };

  kind what = kind::select;
  std::vector<table_source> sources; ///< The table of an INSERT is the first one.
  std::vector<block> blocks;         ///< Sorted by their first tokens.
  std::vector<row_condition> conditions;
  std::vector<call> calls; ///< The calls of impure functions and of DATABASE().
  std::vector<std::size_t> qualifiers; ///< The `db` tokens of `db.table.column`.
  std::vector<named_table> sequences;  ///< Used by NEXTVAL and the like.
  std::vector<range> removed; ///< The tables before the FROM or USING of a DELETE.
  range assignments{};        ///< The list of UPDATE, or ON DUPLICATE KEY UPDATE.
  planning::insertion insertion{};
  std::size_t main = 0;  ///< The block of a write.
  bool has_into = false; ///< PROCEDURE counts, too.
  bool has_lock = false; ///< FOR UPDATE, or a share lock.

  /// The block that has exactly these words, or `no_index`.
  [[nodiscard]] std::size_t block_of(range words) const;
};

/// Reads a statement that begins with SELECT, INSERT or the like.
[[nodiscard]] std::optional<query> parse_query(const table_names& in, range words);

/// Finds the subqueries and calls in a part of another statement.
[[nodiscard]] std::optional<query> parse_expressions(const table_names& in, range words);

} // namespace troupe::sql::planning
