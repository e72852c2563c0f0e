/// Reads the arguments of KILL, GET_LOCK and SET, whose values the SQL port must know.
#pragma once

#include "router/sql/protocol/lexer.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// KILL [HARD | SOFT] [CONNECTION | QUERY] {N | USER name}
struct kill_request {
  std::uint32_t number = 0; ///< 0: all clients of `user`.
  std::string user{};
  bool is_query = false; ///< Ends the statement only.
  bool operator==(const kill_request&) const = default;
};

/// None if it names neither a number nor a user without a host.
/// @param own stands for CONNECTION_ID().
[[nodiscard]] std::optional<kill_request>
read_kill(std::string_view text, const sql::syntax& syntax, std::uint32_t own);

/// What a statement does with named locks.
struct lock_calls {
  /// The arguments of GET_LOCK, as repeatable expressions.
  std::vector<std::string> names;
  bool has_unknown_name = false; ///< It depends on a row, for example.
  bool releases_all = false;     ///< After the last GET_LOCK.
};

/// @param parameters the values for `?` as literals. An empty one is unknown.
[[nodiscard]] lock_calls read_lock_calls(
  std::string_view text, const sql::syntax& syntax,
  const std::vector<std::string>& parameters);

/// The system variables of the session that a `SET` assigns, in lower case.
[[nodiscard]] std::vector<std::string>
read_assigned(std::string_view text, const sql::syntax& syntax);

} // namespace troupe::sql
