/// Converts a SQL literal to a shard key, exactly as a server compares or stores it, for routing.
#pragma once

#include "router/sql/plan/input.hpp"

#include <cstdint>
#include <string>

namespace troupe::sql::planning {

struct key {
  enum class kind : std::uint8_t {
    unclear, ///< No literal, or one that several keys may be equal to.
    null,
    parameter, ///< The placeholder `?`.
    value,     ///< The key is known; see the member `value`.
    unfit,     ///< To be stored, but out of the column's range, or too long.
  };

  kind what = kind::unclear;
  std::string value{}; ///< The bytes that are hashed to choose the shard.
};

/// Returns the only key for which `column = words` holds. `words` is a range of tokens.
[[nodiscard]] key
compared_key(const plan_input& in, range words, const table_column& column);

/// The value that the column has after these words were assigned to it.
[[nodiscard]] key
stored_key(const plan_input& in, range words, const table_column& column);

/// Returns the maximum of the column's type, which must be an integer type.
[[nodiscard]] std::uint64_t highest_value(const table_column& column);

} // namespace troupe::sql::planning
