/// Divides the work of a cross-shard SELECT: the slots (shards) compute *operands*, and the final
/// query combines them in *formulas*, without knowing types. An *item* is a select-list entry.
#pragma once

#include "router/sql/merge/clauses.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::sql::merging {

/// The columns of the tables in FROM, in lower case.
struct known_columns {
  std::set<std::string> names{};
  bool is_complete = true; ///< False: the columns of some table are unknown.
};

/// Replaces the aliases and positions in GROUP BY, HAVING and ORDER BY by what they stand for.
///
/// | a name in | is first | and then |
/// |---|---|---|
/// | ORDER BY, alone | an item | a column |
/// | HAVING, outside of aggregates | a column of GROUP BY | an item, and then a column |
/// | any other place | a column | an item |
///
/// Results are valid as long as the resolver is.
class name_resolver {
public:
  /// @pre the arguments outlive it.
  name_resolver(
    const std::vector<select_item>& items, tokens from, const known_columns& columns);

  /// These resolve a term of GROUP BY, one of ORDER BY, and HAVING. Resolve GROUP BY before HAVING.
  [[nodiscard]] tokens group_term(tokens xs);
  [[nodiscard]] tokens order_term(tokens xs);
  [[nodiscard]] tokens condition(tokens xs);

  /// Checks that the expression of an item can be repeated in another query, and returns it.
  tokens use_item(tokens xs);

  /// An alias was taken for an item, but a table may have a column of that name.
  [[nodiscard]] bool has_guessed() const { return has_guessed_; }
  [[nodiscard]] const std::optional<sql_error>& failure() const { return failure_; }

private:
  [[nodiscard]] std::optional<tokens> by_position(tokens xs) const;
  [[nodiscard]] std::optional<tokens> item_first(const std::string& name) const;
  [[nodiscard]] std::optional<tokens> column_first(const std::string& name);
  [[nodiscard]] tokens replace_names(tokens xs, bool is_having);
  void check_subqueries(tokens xs);

  const std::vector<select_item>& items_;
  const known_columns& columns_;
  std::map<std::string, tokens> by_name_;
  // Items that are columns, whatever their alias.
  std::map<std::string, tokens> by_column_;
  std::map<std::string, tokens> grouped_;
  std::set<std::string> united_; // The columns of USING.
  bool is_natural_ = false;
  std::deque<std::vector<token>> made_;
  std::size_t added_bytes_ = 0;
  bool has_guessed_ = false;
  std::optional<sql_error> failure_;
};

/// Added to a quotient, it makes a server show the digits that it has computed.
inline constexpr auto wide_zero = std::string_view{"0.000000000000000000000000000000"};

/// An expression that the slots compute for each of their rows or groups.
struct operand {
  /// The aggregate function, if any. `extreme`: MIN or MAX. `bits`: BIT_AND, BIT_OR or BIT_XOR.
  enum class kind : std::uint8_t { plain, count, sum, extreme, bits };

  std::string text{};
  kind what = kind::plain;
  std::optional<std::size_t> item{}; ///< The index of the item with this expression.
  bool is_column = false;            ///< It is a column, or MIN or MAX of one.
  bool has_aggregate = false;
  bool is_grouped = false; ///< The slots group by it.

  /// A quotient has more digits than it shows, and they count in sums and products.
  bool may_hide_digits = false;
  std::string with_all_digits{}; ///< The aggregate of an argument with 30 decimals.

  bool needs_key = false;   ///< The final query only sorts or groups by it.
  bool needs_value = false; ///< The final query computes with it.
};

/// A part of a formula.
struct piece {
  enum class kind : std::uint8_t {
    text,    ///< Literal SQL.
    any,     ///< The operand in some row of the group.
    extreme, ///< `text` is MIN or MAX.
    bits,    ///< `text` is the function.
    count,
    sum,
    average, ///< Divides a sum by a count.
    distinct_count,
    distinct_sum, ///< `text` is SUM or AVG.
  };

  kind what = kind::text;
  std::string text{};
  std::vector<std::size_t> operands{}; ///< Indexes in `shape::operands`.
  bool is_rounded = false;             ///< It is the first argument of ROUND(x, n).
};

struct formula {
  std::vector<piece> pieces{};
  bool has_calls = false;  ///< It calls a function on an aggregate.
  bool makes_json = false; ///< One of those calls is of a JSON_ function.

  /// The value is that of an operand in one of the rows, so a sort key can stand for it.
  bool is_choice = false;
};

struct sort_formula {
  formula value{};
  bool descends = false;
};

/// The division of one SELECT into operands and formulas.
struct shape {
  /// Groups span slots, so the final query has the aggregates and HAVING. Otherwise each row of
  /// a slot is a row of the answer.
  bool regroups = false;
  bool is_one_group = false; ///< It regroups without GROUP BY.
  /// The slots also group by the arguments of DISTINCT aggregates.
  bool groups_finer = false;
  bool has_join = false;
  bool has_groups = false; ///< It has GROUP BY or aggregates.

  std::vector<operand> operands{};
  /// The formula of each item. None: the client gets the value that a slot has sent.
  std::vector<std::optional<formula>> outputs{};
  std::vector<std::size_t> groups{}; ///< Operands, if it regroups.
  std::optional<formula> having{};
  std::vector<formula> distinct{};
  std::vector<sort_formula> order{};

  /// Empty slots must send no row: its NULL could end up in a column beside the aggregates.
  bool skips_empty_slots = false;
  bool has_guessed = false; ///< See `name_resolver::has_guessed`.

  /// Whether one server would sort the rows and add them up without a temporary table, while the
  /// slots may use one.
  [[nodiscard]] bool is_streamed() const {
    return is_one_group || (groups_finer && distinct.empty() && follows_groups());
  }

  /// Whether the terms of the order are the first terms of GROUP BY.
  [[nodiscard]] bool follows_groups() const;

  [[nodiscard]] bool compares() const {
    return regroups || !distinct.empty() || !order.empty();
  }
};

/// Divides `select`, or refuses it. `items` is its select list, perhaps with `*` expanded.
[[nodiscard]] std::variant<sql_error, shape> make_shape(
  const clauses& select, const std::vector<select_item>& items,
  const known_columns& columns);

} // namespace troupe::sql::merging
