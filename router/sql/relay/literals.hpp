/// Writes the values of parameters as literals with the same meaning.
#pragma once

#include "router/sql/protocol/lexer.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/relay/binary_row.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

struct parameter_value {
  wire_type type = wire_type::null;
  bool is_unsigned = false;
  std::string_view bytes{}; ///< Without their length.
};

enum class literal_fault : std::uint8_t {
  malformed,
  inexpressible, ///< Such as an infinite number.
};

/// Whether COM_STMT_SEND_LONG_DATA may give a value of this type.
[[nodiscard]] bool is_sql_string_type(wire_type x);

/// Removes the bytes of a value from `in`.
[[nodiscard]] std::string_view take_sql_parameter(reader& in, wire_type type);

/// Appends at most 100 bytes, or 12 more than twice the value has.
[[nodiscard]] std::optional<literal_fault>
put_sql_parameter(std::string& to, const parameter_value& x, const sql::syntax& syntax);

/// The same behind LIMIT, where only digits may stand. Drivers also send texts and doubles.
[[nodiscard]] std::optional<literal_fault>
put_sql_row_count(std::string& to, const parameter_value& x);

} // namespace troupe::sql
