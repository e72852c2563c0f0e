/// The built-in functions whose results are the same on every server of a group.
#pragma once

#include <cstdint>

namespace troupe::router {

/// Whether the word before a bracket is such a function, a type or a keyword.
/// @param id as `sql_id`.
[[nodiscard]] bool is_plain_sql_call(std::uint64_t id, bool is_mysql = false);

} // namespace troupe::router
