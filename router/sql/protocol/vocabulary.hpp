/// The keywords and built-in functions of MariaDB and MySQL, by which the SQL proxy routes
/// statements. An `id` is a word's case-insensitive hash, from `sql_id`.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::sql {

/// Whether the word needs quotes to be a name. Words that only MySQL reserves are left out.
[[nodiscard]] bool is_reserved_word(std::uint64_t id, bool is_mysql);

/// Whether the word is a unit of `INTERVAL`, such as DAY.
[[nodiscard]] bool is_time_unit(std::uint64_t id);

/// How a function behaves, which decides where a call may run.
enum class function : std::uint8_t {
  unknown,   ///< Not built in; it may be a stored function.
  pure,      ///< Includes types and keywords. The current time counts as constant.
  varying,   ///< Two calls, or two servers, may give different results.
  aggregate, ///< Its result does not depend on the order of the rows.
  ordered_aggregate, ///< Its result depends on the order of the rows.
  of_session, ///< It needs the state of one connection, or the files of one server.
};

[[nodiscard]] function function_of(std::uint64_t id);
[[nodiscard]] bool is_aggregate(std::uint64_t id); ///< Ordered ones count, too.

/// Whether a word before `(` is a type, keyword or built-in function that a slave may also execute.
[[nodiscard]] bool is_plain_call(std::uint64_t id, bool is_mysql);

/// Whether `name` is a system database such as `mysql`, which each server has for itself.
[[nodiscard]] bool is_sql_server_database(std::string_view name);

} // namespace troupe::sql
