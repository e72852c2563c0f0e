/// Converts a SQL literal to a sharding key, exactly as a server compares or stores it.
#pragma once

#include "router/sql/plan/input.hpp"

#include <cstdint>
#include <string>

namespace troupe::sql::planning {

struct key {
  enum class kind : std::uint8_t {
    unclear, ///< No literal, or one that several keys may be equal to.
    null,
    parameter,
    value,
    unfit, ///< To be stored, but out of the column's range, or too long.
  };

  kind what = kind::unclear;
  std::string value{}; ///< The argument for `slot_of_key`.
};

/// The only value of the column that is equal to these words.
[[nodiscard]] key
compared_key(const plan_input& in, range words, const table_column& column);

/// The value that the column has after these words were assigned to it.
[[nodiscard]] key
stored_key(const plan_input& in, range words, const table_column& column);

/// Returns the maximum of the column's type, which must be an integer type.
[[nodiscard]] std::uint64_t highest_value(const table_column& column);

} // namespace troupe::sql::planning
