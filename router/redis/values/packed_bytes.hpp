/// Writes and reads the varints and length-prefixed texts in stored Redis collections.
#pragma once

#include "actors/base/bytes.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Appends 7 bits in each byte, the lowest first.
inline void put_packed(std::string& out, std::uint64_t x) {
  for (; x >= 0x80; x >>= 7)
    out += static_cast<char>((x & 0x7f) | 0x80);
  out += static_cast<char>(x);
}

inline void put_packed_text(std::string& out, std::string_view text) {
  put_packed(out, text.size());
  out += text;
}

/// Appends 8 bytes, the highest first, so that keys have the order of their numbers.
inline void put_ordered(std::string& out, std::uint64_t x) {
  append_big_endian(out, x, 8);
}

/// Like `a.compare(b)`. Most keys differ so early that a call of `memcmp` would cost more.
[[nodiscard, gnu::always_inline]] inline int
compare_keys(std::string_view a, std::string_view b) {
  constexpr auto word_bytes = std::size_t{8}; // A constant, so `memcmp` is inlined.
  const auto common = std::min(a.size(), b.size());
  if (common < word_bytes) {
    for (auto i = std::size_t{0}; i < common; ++i)
      if (a[i] != b[i])
        return std::char_traits<char>::lt(a[i], b[i]) ? -1 : 1;
  } else {
    const auto last = common - word_bytes; // It may overlap the word before it.
    auto at = std::size_t{0};
    while (at < last && std::memcmp(&a[at], &b[at], word_bytes) == 0)
      at += word_bytes;
    at = std::min(at, last);
    if (const auto order = std::memcmp(&a[at], &b[at], word_bytes); order != 0)
      return order;
  }
  return a.size() < b.size() ? -1 : a.size() > b.size() ? 1 : 0;
}

/// Turns the hash of an element into its position in a scan. With the bits in this order, a bucket
/// of linear hashing is one range of positions, and a split halves that range.
[[nodiscard]] inline std::uint32_t reversed_bits(std::uint32_t bits) {
  bits = (bits & 0x5555'5555U) << 1 | (bits >> 1 & 0x5555'5555U);
  bits = (bits & 0x3333'3333U) << 2 | (bits >> 2 & 0x3333'3333U);
  bits = (bits & 0x0f0f'0f0fU) << 4 | (bits >> 4 & 0x0f0f'0f0fU);
  return __builtin_bswap32(bits);
}

/// Reads what `put_packed` (`number`), `put_ordered` and `put_packed_text` wrote. Past the end it
/// returns zeros and empty texts, because a record that is not loaded from disk yet appears empty.
class packed_reader {
public:
  explicit packed_reader(std::string_view bytes) : rest_{bytes} {}

  [[nodiscard]] bool at_end() const { return rest_.empty(); }
  [[nodiscard]] std::string_view rest() const { return rest_; }

  std::string_view bytes(std::size_t count) {
    const auto result = rest_.substr(0, count);
    rest_.remove_prefix(result.size());
    return result;
  }

  std::uint64_t number() {
    auto result = std::uint64_t{0};
    for (auto shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const auto next = static_cast<std::uint8_t>(rest_.front());
      rest_.remove_prefix(1);
      result |= std::uint64_t{next & 0x7fU} << shift;
      if (next < 0x80)
        break;
    }
    return result;
  }

  std::uint64_t ordered() { return load_big_endian(bytes(8)); }

  std::string_view text() { return bytes(number()); }

private:
  std::string_view rest_;
};

} // namespace troupe::router::redis
