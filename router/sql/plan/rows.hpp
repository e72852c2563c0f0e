/// Plans SELECT, INSERT, UPDATE and DELETE on sharded tables. A *split* table has its rows divided
/// among the *slots* (shards); a *global* table is copied to each slot.
#pragma once

#include "router/sql/plan/binding.hpp"
#include "router/sql/plan/edits.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::sql::planning {

/// The entry point: decides which schemas execute the parsed `query`, or refuses it.
[[nodiscard]] plan plan_rows(const plan_input& in, const planning::query& query);

/// The planning state of a statement whose tables are all in the sharding map, in one database.
struct routing {
  const plan_input& in;
  const planning::query& query;
  std::string_view database;
  std::uint32_t slots = 0;    ///< The database's number of slots.
  planning::binding& binding; ///< The slots to which the conditions restrict each table.
  planning::edits& edits;     ///< Rewrites the statement for a slot.

  /// Returns a plan with `name`, `tables` and `writes`, but without the statements for the slots.
  [[nodiscard]] sql::plan plan(sql::plan::kind what) const;

  /// Plans the whole statement for each slot in `which`; for the first slot if `which` is empty.
  [[nodiscard]] sql::plan in_slots(sql::plan::kind what, const slot_set& which) const;

  /// Plans a write to global tables.
  [[nodiscard]] sql::plan in_copies() const;

  /// Checks an assigned column that the map lacks. None: the statement may go on.
  [[nodiscard]] std::optional<sql::plan> check_unknown_target(range target) const;

  /// These return the tokens before and behind the `=` of an assignment.
  [[nodiscard]] range target_of(range assignment) const;
  [[nodiscard]] range value_of(range assignment) const;
};

/// Plans an INSERT or REPLACE. @pre the table is split or global.
[[nodiscard]] plan plan_insert(const routing& x);

/// Whether further rows in its tables can only make a write change further rows.
[[nodiscard]] bool is_monotonic_write(const routing& x);

/// Marks or refuses the plan of a write that has LAST_INSERT_ID(expr).
[[nodiscard]] sql::plan check_assigned_id(const routing& x, sql::plan plan);

/// Plans a statement whose split tables are not bound to one slot.
[[nodiscard]] plan plan_spread(const routing& x);

/// Refuses a write that changes `column`, which is the shard key or the AUTO_INCREMENT column.
[[nodiscard]] plan refused_change(const named_table& table, std::string_view column);
/// Refuses a write because `what` could make the copies of a global table differ.
[[nodiscard]] plan refused_variation(std::string_view what);

} // namespace troupe::sql::planning
