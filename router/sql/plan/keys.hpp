/// Which key a literal stands for, exactly as a server compares or stores it.
#pragma once

#include "router/sql/plan/input.hpp"

#include <cstdint>
#include <string>

namespace troupe::router::planning {

struct sql_key {
  enum class kind : std::uint8_t {
    unclear, ///< No literal, or one that several keys may be equal to.
    null,
    parameter,
    value,
    unfit, ///< To be stored, but out of the column's range, or too long.
  };

  kind what = kind::unclear;
  std::string value{}; ///< As for `sql_slot_of`.
};

/// The only value of the column that is equal to these words.
[[nodiscard]] sql_key compared_sql_key(
  const sql_plan_input& in, sql_range words, const sql_table_column& column);

/// The value that the column has after these words were assigned to it.
[[nodiscard]] sql_key
stored_sql_key(const sql_plan_input& in, sql_range words, const sql_table_column& column);

/// @pre it is an integer.
[[nodiscard]] std::uint64_t sql_highest_value(const sql_table_column& column);

} // namespace troupe::router::planning
