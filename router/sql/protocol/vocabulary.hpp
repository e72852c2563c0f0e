/// The keywords and built-in functions of MariaDB and MySQL. An `id` is a word's hash, `sql_id`.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::sql {

/// Whether it cannot be a name without quotes. Words that only MySQL reserves are left out.
[[nodiscard]] bool is_reserved_word(std::uint64_t id, bool is_mysql);

/// Whether it can end an `INTERVAL`.
[[nodiscard]] bool is_time_unit(std::uint64_t id);

enum class function : std::uint8_t {
  unknown,   ///< It may be a stored one.
  pure,      ///< Includes types and keywords. The current time counts as constant.
  varying,   ///< Two calls, or two servers, may give different results.
  aggregate, ///< Its result does not depend on the order of the rows.
  ordered_aggregate,
  of_session, ///< It needs the state of one connection, or the files of one server.
};

[[nodiscard]] function function_of(std::uint64_t id);
[[nodiscard]] bool is_aggregate(std::uint64_t id);

/// Whether the word before a bracket is a type, a keyword, or a built-in function that any
/// server of a group may execute.
[[nodiscard]] bool is_plain_call(std::uint64_t id, bool is_mysql);

/// Whether each server has a database of this name for itself.
[[nodiscard]] bool is_sql_server_database(std::string_view name);

} // namespace troupe::sql
