/// Shard pruning: finds the slots (shards) that have the rows which a query needs. A *split* table
/// is sharded by its *key* column; a *global* table is copied to each slot. A `source` is the index
/// of a table in the query, and a `block` that of a SELECT or subquery.
///
/// A table is *bound* to some slots if the result stays the same without its other rows. A
/// condition that filters the table binds it if it compares the key with literals, or with
/// the key of a table that is bound. A column of a global table passes such a bond on, as if that
/// table were split by it.
#pragma once

#include "router/sql/plan/input.hpp"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::sql::planning {

struct column_use {
  std::size_t source = 0; ///< The table.
  std::size_t via = 0;    ///< `source`, or the outermost derived table that passes it on.
  const table_column* column = nullptr;
  bool is_key = false;    ///< It is the key of a split table.
  bool can_filter = true; ///< A condition on it means the same in the table's own block.
  bool is_nullable = false; ///< For a key, true only after an outer join or an aggregate.
};

/// Resolves a name in a query to a column of a table in the sharding map. `find` returns none if
/// the name is ambiguous, or if the work budget is used up.
class columns {
public:
  columns(const plan_input& in, const planning::query& query);

  /// The first also searches the enclosing blocks; the second only `scope`. `table` may be empty.
  [[nodiscard]] std::optional<column_use> find(range words, planning::scope scope);
  [[nodiscard]] std::optional<column_use>
  find(std::string_view table, std::string_view name, const planning::scope& scope);

  /// Like `find`, for a column that the block passes on as an item of its select list.
  [[nodiscard]] std::optional<column_use> find_item(range item, std::size_t block);

  /// The names of keys that USING or NATURAL may compare.
  [[nodiscard]] std::vector<std::string_view> joined_names(const row_condition& x);

  /// Whether each row of the block comes only from rows of this source that share one key.
  [[nodiscard]] bool keeps_keys_apart(std::size_t block, std::size_t source);

  /// Charges `steps` to the work budget. Returns false if the budget is used up.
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

/// One bit for each slot. All `slots_max` bits set: not bound. No bit set: any slot will do.
using slot_set = std::bitset<slots_max>;

class binding {
public:
  /// Binds the tables of `query`, except the target of an INSERT. `slots` is the number of slots.
  binding(const plan_input& in, const planning::query& query, std::uint32_t slots);

  [[nodiscard]] const slot_set& slots_of(std::size_t source) const {
    return tables_[source].slots;
  }

  /// Returns the slots of all split tables.
  [[nodiscard]] slot_set all_slots() const;

  /// Returns the key value to which `key = literal` restricts this table, if there is one.
  [[nodiscard]] const std::optional<std::string>& key_of(std::size_t source) const {
    return tables_[source].key;
  }

  /// A split table such that each row of the block's FROM and WHERE has one row of it, and
  /// needs only the slot of that row. Then the slots can execute the block each on its own.
  [[nodiscard]] std::optional<std::size_t> anchor(std::size_t block);

  [[nodiscard]] planning::columns& columns() { return columns_; }

private:
  struct table {
    slot_set slots = slot_set{}.set();
    std::optional<std::string> key{};
    bool is_required = false; ///< The WHERE of its block drops rows in which it is NULL.
  };

  struct fact {
    std::size_t node = 0;
    std::size_t source = 0;
    slot_set slots;
  };

  /// The rows of `to` that count have keys of `from`.
  struct edge {
    std::size_t from = 0;
    std::size_t to = 0;
  };

  /// A part of a condition.
  struct term {
    const row_condition& condition;
    std::vector<fact>* facts = nullptr; ///< Null outside of an OR.
    std::size_t depth = 0;
  };

  enum class junction : std::uint8_t { any, either, all };

  [[nodiscard]] bool is_read(std::size_t source) const;
  [[nodiscard]] range find_junction(range words, junction what) const;
  [[nodiscard]] row_condition strengthened(row_condition x);
  void read_join(const row_condition& x);
  void read_condition(range words, const term& x);
  void read_branches(range words, const term& x);
  void read_comparison(range words, const term& x);
  void read_equality(range left, range right, bool is_null_safe, const term& x);
  void read_in(range left, std::size_t open, bool is_negated, const term& x);
  void bind(const column_use& use, const std::vector<range>& values, const term& x);
  [[nodiscard]] bool is_like_key(const column_use& use) const;
  [[nodiscard]] std::size_t node_of(const column_use& use);
  void add_fact(const fact& added, const term& x);
  void add_edge(const column_use& from, const column_use& to);
  [[nodiscard]] bool filters(const column_use& use, const row_condition& x) const;
  [[nodiscard]] bool is_in_each_row(std::size_t source, std::size_t block);
  [[nodiscard]] bool reaches_all(std::size_t source);

  const plan_input& in_;
  const token_list& words_;
  const planning::query& query_;
  std::uint32_t slot_count_;
  planning::columns columns_;
  std::vector<table> tables_; // The nodes: each source, and then `global_columns_`.
  std::map<std::pair<std::size_t, std::string_view>, std::size_t> global_columns_;
  std::vector<edge> edges_;
};

} // namespace troupe::sql::planning
