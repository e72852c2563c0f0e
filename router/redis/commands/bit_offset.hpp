/// The position of a bit in a string, as requests say it.
#pragma once

#include "router/redis/protocol/integer.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::router::redis {

inline constexpr auto bad_bit_offset = "ERR bit offset is not an integer or out of range";

/// Accepts what lies within 512 MiB, as Redis does. Writes have a lower limit.
/// @param unit_bits what the number counts
[[nodiscard]] inline std::optional<std::uint64_t>
parse_bit_offset(std::string_view text, unsigned unit_bits = 1) {
  constexpr auto offset_max = std::int64_t{0xffff'ffff};
  const auto number = parse_integer(text);
  if (!number || *number < 0 || *number > offset_max / unit_bits)
    return std::nullopt;
  return static_cast<std::uint64_t>(*number) * unit_bits;
}

} // namespace troupe::router::redis
