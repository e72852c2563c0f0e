/// Helpers of the Redis commands that use a part of a string: APPEND, SETRANGE and those on bits.
#pragma once

#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/live_rows.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

inline constexpr auto string_too_long
  = "ERR string exceeds maximum allowed size (resp.bulk_max)";

/// Returns the string at `key` for changing in place, padded with zeros to `size_min`. Further
/// changes in the same command, script or transaction rarely copy it again. Invalidates `found`.
/// @param found what `rows.find(key)` has returned: a string, or none
[[nodiscard]] std::string& revise_string(
  live_rows& rows, std::string_view key, const std::optional<storage::row_ref>& found,
  std::size_t size_min);

inline constexpr auto bad_bit_offset = "ERR bit offset is not an integer or out of range";

/// Parses an offset in units of `unit_bits`, and returns it in bits. None unless it lies within 512
/// MiB, as in Redis. Writes have a lower limit.
[[nodiscard]] inline std::optional<std::uint64_t>
parse_bit_offset(std::string_view text, unsigned unit_bits = 1) {
  constexpr auto offset_max = std::int64_t{0xffff'ffff};
  const auto number = parse_integer(text);
  if (!number || *number < 0 || *number > offset_max / unit_bits)
    return std::nullopt;
  return static_cast<std::uint64_t>(*number) * unit_bits;
}

} // namespace troupe::router::redis
