/// The words of a SELECT, with as much structure as it takes to cut and join expressions.
#pragma once

#include "router/sql/protocol/words.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::merging {

struct token : sql_word {
  enum class use : std::uint8_t {
    other,
    column,    ///< Begins a name such as `t.a`.
    call,      ///< The name of a function.
    aggregate, ///< The name of an aggregate function.
    subquery,  ///< Its opening bracket.
    separator, ///< A comma, or a word such as OR. It binds less than any operator.
    stray,     ///< Follows a complete operand, and is no operator: an alias, or a type.
  };

  use role = use::other;
  bool is_spaced = false; ///< A blank or a comment precedes it.

  /// The number of tokens of the column, the call, the bracket or the CASE that it begins.
  std::size_t size = 1;
};

using tokens = std::span<const token>;

/// Without a final `;`. None if brackets or quotes are not closed.
/// @pre `text` outlives the result.
[[nodiscard]] std::optional<std::vector<token>>
read_tokens(std::string_view text, const sql_syntax& syntax);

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

/// Whether a word is the name of an aggregate function.
[[nodiscard]] bool is_aggregate(const sql_word& x);

/// What a name or an alias stands for, in lower case.
[[nodiscard]] std::string name_of(const sql_word& x);

/// Changes only ASCII.
[[nodiscard]] std::string lower_case(std::string_view text);

} // namespace troupe::router::merging
