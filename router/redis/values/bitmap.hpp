/// Strings as bit arrays, for Redis' BITFIELD, BITCOUNT, BITPOS and BITOP. Offsets count bits. Bit
/// 0 is the highest bit of the first byte; bits past the end are 0.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// The bits from `begin` up to, but without, `end`.
struct bit_range {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
};

/// Returns `width` bits as a number. The first is the highest.
/// @pre `width` <= 64
[[nodiscard]] std::uint64_t
read_bits(std::string_view bytes, std::uint64_t offset, unsigned width);

/// Stores the lowest `width` bits of `value`.
/// @pre `bytes` reach that far.
void write_bits(
  std::string& bytes, std::uint64_t offset, unsigned width, std::uint64_t value);

/// @pre the range ends within `bytes`.
[[nodiscard]] std::uint64_t count_ones(std::string_view bytes, bit_range in);

/// Returns the offset of the first bit with that value.
/// @pre the range ends within `bytes`.
[[nodiscard]] std::optional<std::uint64_t>
find_bit(std::string_view bytes, bit_range in, bool value);

enum class bit_operation : std::uint8_t { conjunction, disjunction, exclusion };

/// Replaces `target` by its AND, OR or XOR with `other`, of the length of the longer one.
void combine_bits(std::string& target, std::string_view other, bit_operation how);

void invert_bits(std::string& target);

} // namespace troupe::router::redis
