/// The result of a query that troupe itself has made.
#pragma once

#include "actors/base/text.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

using sql_row = std::map<std::string, std::string, std::less<>>;

/// Reads the rows of a complete answer in text. A column that is NULL is missing in its
/// row. Returns none if the answer is an error or malformed; no rows if it has no result.
[[nodiscard]] std::optional<std::vector<sql_row>> read_sql_rows(std::string_view answer);

/// Such an answer with only the rows whose first column has this value.
[[nodiscard]] std::string
filter_sql_rows(std::string_view answer, std::string_view value);

/// The value of a column, or empty.
[[nodiscard]] std::string value_of(const sql_row& row, std::string_view column);

/// The same as a number. None if it is something else.
template <class Number>
[[nodiscard]] std::optional<Number>
number_of(const sql_row& row, std::string_view column) {
  return parse_number<Number>(value_of(row, column));
}

} // namespace troupe::sql
