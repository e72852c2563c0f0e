/// Parses the arguments of KILL, GET_LOCK and SET, whose values the SQL proxy must know.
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
  std::uint32_t number = 0; ///< The connection id. 0: all clients of `user`.
  std::string user{};
  bool is_query = false; ///< Ends the statement only.
  bool operator==(const kill_request&) const = default;
};

/// Parses a KILL. Returns nullopt if it names neither an id nor a user without a host.
/// @param own stands for CONNECTION_ID().
[[nodiscard]] std::optional<kill_request>
read_kill(std::string_view text, const sql::syntax& syntax, std::uint32_t own);

/// What a statement does with named locks.
struct lock_calls {
  std::vector<std::string> names; ///< GET_LOCK's arguments, as repeatable expressions.
  bool has_unknown_name = false;  ///< A name is not constant, e.g. it is a column.
  bool releases_all = false;      ///< RELEASE_ALL_LOCKS follows the last GET_LOCK.
};

/// Finds the lock calls in `text`. `parameters` has a literal for each `?`; empty means unknown.
[[nodiscard]] lock_calls read_lock_calls(
  std::string_view text, const sql::syntax& syntax,
  const std::vector<std::string>& parameters);

/// The system variables of the session that a `SET` assigns, in lower case.
[[nodiscard]] std::vector<std::string>
read_assigned(std::string_view text, const sql::syntax& syntax);

} // namespace troupe::sql
