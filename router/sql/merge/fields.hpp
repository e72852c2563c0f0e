/// Encodes the partial rows of a cross-shard SELECT as a JSON_TABLE, without changing any value, so
/// that one server can sort and aggregate them.
#pragma once

#include "router/sql/protocol/result.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql::merging {

inline constexpr std::size_t decimal_digits_max = 65;

/// The SQL type of an expression that the shards compute.
struct value_type {
  enum class kind : std::uint8_t {
    integer,
    decimal,
    real,
    date,
    time,
    datetime,
    timestamp,
    bit,
    listed,  ///< ENUM or SET.
    text,    ///< Characters or bytes.
    address, ///< UUID, INET4 or INET6 of MariaDB.
    other,   ///< Geometry, and JSON of MySQL.
  };

  kind what = kind::integer;
  std::size_t scale = 0;
  bool has_fixed_scale = false; ///< The type is like DOUBLE(10,2).
  bool is_float = false;
  bool is_year = false;
  bool is_unsigned = false;
  bool has_zeros = false; ///< ZEROFILL

  // `type_of` cannot derive these from a column definition.
  std::string collation{};
  bool is_converted = false; ///< `character_set_results` changes its bytes.

  [[nodiscard]] bool is_string() const {
    return what == kind::text || what == kind::listed;
  }
};

[[nodiscard]] value_type type_of(const column_definition& x);

/// "latin1" for "latin1_bin".
[[nodiscard]] std::string_view charset_of(std::string_view collation);

/// A column of the JSON_TABLE.
struct field {
  enum class form : std::uint8_t {
    number, ///< Exact. A date or a time becomes a number with the same order.
    real,
    hex,    ///< A string, as the hex digits of its bytes.
    moment, ///< A date or a time, as it is.
    address,
  };

  std::size_t column = 0;  ///< The index in the rows from the shards.
  form how = form::number; ///< How the values are written in JSON.
  std::string type{};      ///< Empty: the smallest SQL type that fits the values.
  std::string collation{}; ///< Only `hex` uses it.
  /// The minimum scale of a DECIMAL. None: integers will do.
  std::optional<std::size_t> scale{};

  // What `write_rows` has seen.
  std::size_t length = 0;   ///< The most digits before the point, or the most characters.
  std::size_t fraction = 0; ///< The most digits after the point.
  std::string example{};    ///< One of the values, if they are addresses.

  /// Returns the SQL that decodes this field, given its `index` in the JSON_TABLE.
  [[nodiscard]] std::string expression(std::size_t index) const;
};

/// Returns a value as JSON, in one canonical spelling. None if it does not have the form `how`.
[[nodiscard]] std::optional<std::string> encode(field::form how, std::string_view value);

/// Returns the rows as a JSON array without single quotes or backslashes, and measures the values
/// in `fields`. Call it before `json_table`. None if a value does not have the form of its field.
[[nodiscard]] std::optional<std::string>
write_rows(std::vector<field>& fields, const std::vector<sql_values>& rows);

/// The table for FROM. Its column `n` numbers the rows from 1. None if no DECIMAL is wide enough.
/// `rows` is the result of `write_rows` for the same `fields`.
[[nodiscard]] std::optional<std::string>
json_table(const std::vector<field>& fields, std::string_view rows, bool is_mysql);

} // namespace troupe::sql::merging
