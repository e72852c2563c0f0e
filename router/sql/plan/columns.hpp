/// Finds the column of a table of the map that a name in a query means.
#pragma once

#include "router/sql/plan/input.hpp"

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::sql::planning {

struct column_use {
  std::size_t source = 0; ///< The table.
  std::size_t via = 0;    ///< The same, or the outermost derived table that passes it on.
  const table_column* column = nullptr;
  bool is_key = false;    ///< Of a split table.
  bool can_filter = true; ///< A condition on it means the same in the table's own block.
  bool is_nullable = false; ///< A key is so only after an outer join or an aggregate.
};

/// Where it is in doubt, or has worked for too long, it finds nothing.
class columns {
public:
  columns(const plan_input& in, const planning::query& query);

  [[nodiscard]] std::optional<column_use> find(range words, planning::scope scope);
  [[nodiscard]] std::optional<column_use>
  find(std::string_view table, std::string_view name, const planning::scope& scope);

  /// The same for a column that the block passes on as an item of its select list.
  [[nodiscard]] std::optional<column_use> find_item(range item, std::size_t block);

  /// The names of keys that USING or NATURAL may compare.
  [[nodiscard]] std::vector<std::string_view> joined_names(const sql_condition& x);

  /// Whether each row of the block comes from rows with one key of this source, and from
  /// no other rows of it.
  [[nodiscard]] bool keeps_keys_apart(std::size_t block, std::size_t source);

  /// Counts work. False if there has been too much of it.
  bool spend(std::size_t steps);

private:
  struct name_parts {
    std::string_view table;
    std::string_view column;
  };

  /// Of two columns that USING compares, a name without a table means only one.
  struct hidden_column {
    std::string_view name;
    range sources;
    range join;
  };

  struct lookup {
    std::optional<column_use> use{};
    bool is_final = false; ///< The name may mean something here, and not further out.
  };

  lookup look_up(const name_parts& x, const planning::scope& scope);
  [[nodiscard]] bool is_hidden(std::string_view name, std::size_t source, range seen);
  std::optional<column_use> find_in_derived(std::string_view name, std::size_t source);
  std::optional<column_use> passed_on(std::optional<column_use> x, std::size_t block);
  [[nodiscard]] bool is_key_of(range words, std::size_t block, std::size_t source);

  const token_list& words_;
  const planning::query& query_;
  std::vector<hidden_column> hidden_;
  std::size_t steps_left_;
};

} // namespace troupe::sql::planning
