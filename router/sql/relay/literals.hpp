/// Writes the values of parameters as literals with the same meaning.
#pragma once

#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/words.hpp"
#include "router/sql/relay/binary_row.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

struct sql_parameter_value {
  sql_wire_type type = sql_wire_type::null;
  bool is_unsigned = false;
  std::string_view bytes{}; ///< Without their length.
};

enum class sql_literal_fault : std::uint8_t {
  malformed,
  inexpressible, ///< Such as an infinite number.
};

/// Whether COM_STMT_SEND_LONG_DATA may give a value of this type.
[[nodiscard]] bool is_sql_string_type(sql_wire_type x);

/// Removes the bytes of a value from `in`.
[[nodiscard]] std::string_view take_sql_parameter(sql_reader& in, sql_wire_type type);

/// Appends at most 100 bytes, or 12 more than twice the value has.
[[nodiscard]] std::optional<sql_literal_fault> put_sql_parameter(
  std::string& to, const sql_parameter_value& x, const sql_syntax& syntax);

/// The same behind LIMIT, where only digits may stand. Drivers also send texts and doubles.
[[nodiscard]] std::optional<sql_literal_fault>
put_sql_row_count(std::string& to, const sql_parameter_value& x);

} // namespace troupe::router
