/// Finds out which slots have the rows that a query needs from each split table.
///
/// A table is *bound* to some slots if the result stays the same without its other rows. A
/// condition that filters the table binds it if it compares the key with literals, or with
/// the key of a table that is bound. A column of a global table passes such a bond on, as if that
/// table were split by it.
#pragma once

#include "router/sql/plan/columns.hpp"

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

/// All bits, also those beyond the slots: not bound. None: any slot will do.
using slot_set = std::bitset<slots_max>;

class binding {
public:
  /// The table of an INSERT is left out.
  binding(const plan_input& in, const planning::query& query, std::uint32_t slots);

  [[nodiscard]] const slot_set& slots_of(std::size_t source) const {
    return tables_[source].slots;
  }

  /// Those of all split tables.
  [[nodiscard]] slot_set all_slots() const;

  /// The key that `key = literal` gives to all rows of this table that count.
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
    const sql_condition& condition;
    std::vector<fact>* info
      = nullptr; ///< Of a branch of an OR. Otherwise it always holds.
    std::size_t depth = 0;
  };

  enum class junction : std::uint8_t { any, either, all };

  [[nodiscard]] bool is_read(std::size_t source) const;
  [[nodiscard]] range find_junction(range words, junction what) const;
  [[nodiscard]] sql_condition strengthened(sql_condition x);
  void read_join(const sql_condition& x);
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
  [[nodiscard]] bool filters(const column_use& use, const sql_condition& x) const;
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
