/// A merge builds its queries from parts of the client's expressions. These tokens tell it which
/// words are columns, calls and aggregates.
#pragma once

#include "router/sql/syntax/tokens.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace troupe::sql::merging {

struct token : lexeme {
  enum class use : std::uint8_t {
    other,
    column,    ///< Begins a name such as `t.a`.
    call,      ///< The name of a function.
    aggregate, ///< The name of an aggregate function.
    subquery,  ///< Its opening bracket.
    separator, ///< A comma, or a word such as OR. It binds less than any operator.
  };

  use role = use::other;
  bool is_spaced = false; ///< A blank or a comment precedes it.

  /// The number of tokens of the column, the call, the bracket or the CASE that it begins.
  std::size_t size = 1;
};

using tokens = std::span<const token>;

/// Has the indexes of `words`.
/// @pre they are sound, and outlive the result.
[[nodiscard]] std::vector<token> tokens_of(const planning::token_list& words);

/// Gives their roles to the tokens of one expression, but not to those of its subqueries.
/// @pre its brackets are balanced.
void mark_roles(std::span<token> xs);

/// Without comments.
[[nodiscard]] std::string print(tokens xs);

/// Divides a list at its own commas.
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

} // namespace troupe::sql::merging
