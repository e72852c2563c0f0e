/// Converts MySQL text rows to binary rows, for prepared statements that the SQL proxy ran as text.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace troupe::sql {

/// The protocol's type codes (MYSQL_TYPE_*) of columns and parameters.
enum class wire_type : std::uint8_t {
  old_decimal = 0,
  int8 = 1,
  int16 = 2,
  int32 = 3,
  float32 = 4,
  float64 = 5,
  null = 6,
  timestamp = 7,
  int64 = 8,
  int24 = 9,
  date = 10,
  time = 11,
  datetime = 12,
  year = 13,
  varchar = 15,
  bit = 16,
  vector = 242,
  json = 245,
  decimal = 246,
  enumeration = 247,
  set = 248,
  tiny_blob = 249,
  medium_blob = 250,
  long_blob = 251,
  blob = 252,
  var_string = 253,
  string = 254,
  geometry = 255,
};

/// The bytes of an integer of this type in a packet. 0 for all other types.
[[nodiscard]] std::size_t integer_bytes(wire_type x);

/// Appends the payload of the binary row. False if a value does not fit its type. `to` then has a
/// partial row. `text_row` is a payload without its packet header; `types` has each column.
[[nodiscard]] bool put_binary_row(
  std::string& to, std::string_view text_row, std::span<const wire_type> types);

} // namespace troupe::sql
