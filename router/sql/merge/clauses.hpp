/// Parses a SELECT into tokens and clauses, so that the SQL proxy can merge several shards' rows.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/sql/merge/merge.hpp"
#include "router/sql/syntax/tokens.hpp"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::sql::merging {

/// A merge builds its queries from parts of the client's expressions. These tokens tell it which
/// words are columns, calls and aggregates.
struct token : lexeme {
  enum class use : std::uint8_t {
    other,
    column,    ///< Begins a name such as `t.a`.
    call,      ///< The name of a function.
    aggregate, ///< The name of an aggregate function.
    subquery,  ///< The opening bracket of a subquery.
    separator, ///< A comma, or a word such as OR. It binds less than any operator.
  };

  use role = use::other;
  bool is_spaced = false; ///< A blank or a comment precedes it.

  /// The number of tokens of the column, the call, the bracket or the CASE that it begins.
  std::size_t size = 1;
};

using tokens = std::span<const token>;

/// Returns one token for each of `words`, at the same index.
/// @pre `words` are well-formed, and outlive the result.
[[nodiscard]] std::vector<token> tokens_of(const planning::token_list& words);

/// Gives their roles to the tokens of one expression, but not to those of its subqueries.
/// @pre its brackets are balanced.
void mark_roles(std::span<token> xs);

/// Writes the tokens without comments.
[[nodiscard]] std::string print(tokens xs);

/// Divides a list at its top-level commas.
[[nodiscard]] std::vector<tokens> split_list(tokens xs);

/// Removes brackets and plus signs that do not change the expression.
[[nodiscard]] tokens unwrapped(tokens xs);

/// Whether a token outside of subqueries has this role.
[[nodiscard]] bool has_role(tokens xs, token::use role);

/// Whether the expression depends on rows.
[[nodiscard]] bool reads_rows(tokens xs);

/// Whether the expression is the name of a column, and nothing else.
[[nodiscard]] bool is_column(tokens xs);

/// What a name or an alias stands for, in lower case.
[[nodiscard]] std::string name_of(const lexeme& x);

inline constexpr auto all_rows = std::numeric_limits<std::uint64_t>::max();

/// A table in FROM.
struct source {
  std::string alias{};                ///< All three members are in lower case.
  std::string key{};                  ///< The shard key column. Empty: not sharded.
  std::vector<std::string> columns{}; ///< Empty if they are unknown.
};

struct select_item {
  tokens written{};   ///< The item with its alias.
  tokens value{};     ///< The item without its alias.
  std::string name{}; ///< The name of its column, in lower case.
  bool is_star = false;
};

struct sort_term {
  tokens value{};
  bool descends = false;
};

struct row_limit {
  bool is_written = false; ///< The statement has a LIMIT or FETCH clause.
  bool has_ties = false;   ///< WITH TIES

  /// It has a parameter, or syntax that the server lacks. The server's error is the answer.
  bool is_faulty = false;
  std::uint64_t offset = 0;
  std::uint64_t count = all_rows;

  /// Returns `offset + count`, at most `all_rows`.
  [[nodiscard]] std::uint64_t end() const {
    return count > all_rows - offset ? all_rows : offset + count;
  }
};

/// The clauses of a SELECT. The members point into each other, so it cannot be moved.
struct clauses : noncopyable {
  explicit clauses(const merge_query& x) : text{x.text}, words{text, x.syntax, false} {}

  /// The statement with another LIMIT and without SQL_CALC_FOUND_ROWS. All other bytes stay,
  /// because the names of columns are made of them.
  [[nodiscard]] std::string with_limit(std::uint64_t count) const;

  std::string text;
  planning::token_list words; ///< The lexer's output for `text`.
  std::vector<token> all;     ///< `words` with their roles. The spans below point here.

  std::string options; ///< Optimizer hints and STRAIGHT_JOIN, with a final blank.
  bool is_distinct = false;
  bool counts_all = false; ///< SQL_CALC_FOUND_ROWS
  std::vector<select_item> items;
  std::vector<source> sources;
  tokens from;
  tokens where;
  tokens grouping; ///< GROUP BY; parsed in `groups`.
  tokens having;
  tokens paging;  ///< LIMIT; parsed in `limit`.
  tokens locking; ///< FOR UPDATE and the like.
  std::vector<sort_term> groups;
  std::vector<sort_term> order;
  row_limit limit;
};

/// Splits the SELECT into clauses. Returns a refusal for what no merge can answer, such as ROLLUP.
[[nodiscard]] std::variant<sql_error, std::unique_ptr<clauses>>
read_clauses(const merge_query& x);

/// Returns the error for a construct `what` that works only in a statement on a single shard.
[[nodiscard]] sql_error cannot_merge(std::string_view what, std::string_view remedy = {});

} // namespace troupe::sql::merging
