/// Replaces the aliases and positions in GROUP BY, HAVING and ORDER BY by what they stand for.
///
/// | a name in | is first | and then |
/// |---|---|---|
/// | ORDER BY, alone | an item | a column |
/// | HAVING, outside of aggregates | a column of GROUP BY | an item, and then a column |
/// | any other place | a column | an item |
#pragma once

#include "router/sql/merge/clauses.hpp"
#include "router/sql/merge/tokens.hpp"

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::sql::merging {

/// The columns of the tables in FROM, in lower case.
struct known_columns {
  std::set<std::string> names{};
  bool is_complete = true;
};

/// Results are valid as long as the resolver is.
class name_resolver {
public:
  /// @pre the arguments outlive it.
  name_resolver(
    const std::vector<select_item>& items, tokens from, const known_columns& columns);

  /// @pre all terms of GROUP BY come before HAVING.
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
  std::map<std::string, tokens>
    by_column_; // Items that are columns, whatever their alias.
  std::map<std::string, tokens> grouped_;
  std::set<std::string> united_; // The columns of USING.
  bool is_natural_ = false;
  std::deque<std::vector<token>> made_;
  std::size_t added_bytes_ = 0;
  bool has_guessed_ = false;
  std::optional<sql_error> failure_;
};

} // namespace troupe::sql::merging
