/// Parses integers as Redis does, in the framing of requests and in their arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::router::redis {

inline constexpr auto not_an_integer = "ERR value is not an integer or out of range";

/// Parses a 64-bit integer in its canonical form: no plus sign, no leading zeros, no
/// "-0", no spaces. Returns none for any other text.
[[nodiscard]] std::optional<std::int64_t> parse_integer(std::string_view text);

} // namespace troupe::router::redis
