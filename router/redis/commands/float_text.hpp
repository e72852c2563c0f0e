/// Parses and formats floating-point numbers exactly as Redis does, for INCRBYFLOAT and the like.
/// Source: Redis 7.0, util.c, string2ld and ld2string.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Parses what `strtold` accepts, also "inf". None for other text, NaN, and numbers out of range.
[[nodiscard]] std::optional<long double> parse_float(std::string_view text);

/// Writes up to 17 decimal places, without an exponent and without zeros at the end.
/// @pre `x` is finite.
[[nodiscard]] std::string to_float_text(long double x);

} // namespace troupe::router::redis
