/// Reads and writes complete results of the MySQL text protocol: as `query_result` with the
/// definitions of the columns, or as `sql_row`s by column name.
#pragma once

#include "actors/base/text.hpp"
#include "router/sql/protocol/packet.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

struct column_definition {
  std::string schema{};
  std::string table{};                   ///< The table's alias in the query.
  std::string own_table{};               ///< The table's real name.
  std::string name{};                    ///< The column's alias in the query.
  std::string own_name{};                ///< The column's real name.
  std::optional<std::string> extended{}; ///< MariaDB's extended type info, if enabled.
  std::uint16_t collation = 0; ///< Applies to the values as they are sent. 63: bytes.
  std::uint32_t length = 0;
  std::uint8_t type = 0;
  std::uint16_t flags = 0;
  std::uint8_t decimals = 0;
  bool operator==(const column_definition&) const = default;
};

/// Parse and build a column definition packet. Parsing returns nullopt if it is malformed.
[[nodiscard]] std::optional<column_definition> read_column(std::string_view payload);
[[nodiscard]] std::string column_payload(const column_definition& x);

using sql_values = std::vector<std::optional<std::string>>; ///< A row; nullopt is NULL.

/// An error, an OK, or rows in text.
struct query_result {
  std::optional<sql_error> failure{};
  std::vector<column_definition> columns{}; ///< Empty: it is an OK.
  std::vector<sql_values> rows{};
  std::uint64_t affected = 0;
  std::uint64_t insert_id = 0;
  std::string info{}; ///< Such as "Rows matched: 1  Changed: 1  Warnings: 0".
  std::uint16_t status = 0;
  std::uint16_t warnings = 0;
};

/// Reads the packets of an answer with one result. None if they are malformed.
[[nodiscard]] std::optional<query_result> read_sql_result(std::string_view answer);

/// Serializes `x` as the packets of an answer, numbered from 1.
[[nodiscard]] std::string print_result(const query_result& x);

using sql_row = std::map<std::string, std::string, std::less<>>;

/// Reads the rows of a complete answer in text. A column that is NULL is missing in its
/// row. Returns none if the answer is an error or malformed; no rows if it has no result.
[[nodiscard]] std::optional<std::vector<sql_row>> read_sql_rows(std::string_view answer);

/// Returns the answer with only the rows whose first column has this value.
[[nodiscard]] std::string filter_rows(std::string_view answer, std::string_view value);

/// The value of a column, or empty.
[[nodiscard]] std::string value_of(const sql_row& row, std::string_view column);

/// Returns the value of a column as a number, or nothing if it is no number.
template <class Number>
[[nodiscard]] std::optional<Number>
number_of(const sql_row& row, std::string_view column) {
  return parse_number<Number>(value_of(row, column));
}

} // namespace troupe::sql
