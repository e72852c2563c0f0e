/// Floating-point numbers as Redis reads and writes them.
///
/// Source: Redis 7.0, util.c, string2ld and ld2string.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Parses a number in any form of C, also "inf". Returns none for any other text, NaN, and
/// numbers out of range.
[[nodiscard]] std::optional<long double> parse_float(std::string_view text);

/// Writes up to 17 decimal places, without an exponent and without zeros at the end.
/// @pre `x` is finite.
[[nodiscard]] std::string to_float_text(long double x);

} // namespace troupe::router::redis
