/// Byte buffers, integers in both byte orders, and checksums, for wire and disk formats.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe {

using byte_buffer = std::vector<std::byte>;
using byte_view = std::span<const std::byte>;

[[nodiscard]] inline byte_view as_bytes(std::string_view text) {
  return std::as_bytes(std::span{text.data(), text.size()});
}

[[nodiscard]] inline std::string_view as_text(byte_view bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

inline void append(byte_buffer& out, byte_view bytes) {
  out.insert(out.end(), bytes.begin(), bytes.end());
}

/// Returns the CRC-32C (Castagnoli) of `bytes`. To checksum data in pieces, pass the
/// result of the previous piece as `seed`. Source: RFC 3720, appendix B.4.
[[nodiscard]] std::uint32_t crc32c(byte_view bytes, std::uint32_t seed = 0);

/// Writes `x` to `out`, least significant byte first.
/// @pre `out` has room for `sizeof(x)` bytes.
void store_u32(std::byte* out, std::uint32_t x);
void store_u64(std::byte* out, std::uint64_t x);

/// Reads an integer that `store_u32` or `store_u64` wrote.
/// @pre `in` has at least `sizeof(result)` bytes.
[[nodiscard]] std::uint32_t load_u32(const std::byte* in);
[[nodiscard]] std::uint64_t load_u64(const std::byte* in);

/// Appends the lowest `size` bytes of `x`, the most significant first. Keys that are encoded so
/// sort like their numbers.
/// @pre `size` is at most 8, here and in the functions below.
inline void append_big_endian(std::string& out, std::uint64_t x, std::size_t size) {
  while (size-- > 0)
    out += static_cast<char>(x >> (8 * size));
}

inline void append_little_endian(std::string& out, std::uint64_t x, std::size_t size) {
  for (; size > 0; --size, x >>= 8)
    out += static_cast<char>(x);
}

/// Reads all of `bytes` as one number.
[[nodiscard]] inline std::uint64_t load_big_endian(std::string_view bytes) {
  auto result = std::uint64_t{0};
  for (const auto x : bytes)
    result = result << 8 | static_cast<unsigned char>(x);
  return result;
}

[[nodiscard]] inline std::uint64_t load_little_endian(std::string_view bytes) {
  auto result = std::uint64_t{0};
  for (auto i = bytes.size(); i-- > 0;)
    result = result << 8 | static_cast<unsigned char>(bytes[i]);
  return result;
}

} // namespace troupe
