#include "router/redis/values/bitmap.hpp"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstring>

namespace troupe::router::redis {

namespace {

constexpr auto bitmap_word_bytes = sizeof(std::uint64_t);

bool bitmap_bit(std::string_view bytes, std::uint64_t offset) {
  return offset / 8 < bytes.size()
         && (static_cast<std::uint8_t>(bytes[offset / 8]) & (0x80U >> (offset % 8))) != 0;
}

/// In the byte order of the machine.
std::uint64_t bitmap_word(const char* from) {
  auto result = std::uint64_t{};
  std::memcpy(&result, from, bitmap_word_bytes);
  return result;
}

bool begins_with_word(bit_range x) { return x.begin % 8 == 0 && x.end - x.begin >= 64; }

/// @pre `target` is not shorter than `other`.
template <class Operation>
void combine_words(std::string& target, std::string_view other, Operation operation) {
  auto* to = target.data();
  auto i = std::size_t{0};
  for (; other.size() - i >= bitmap_word_bytes; i += bitmap_word_bytes) {
    const auto word = operation(bitmap_word(to + i), bitmap_word(&other[i]));
    std::memcpy(to + i, &word, bitmap_word_bytes);
  }
  for (; i < other.size(); ++i)
    to[i] = static_cast<char>(operation(to[i], other[i]));
}

} // namespace

std::uint64_t read_bits(std::string_view bytes, std::uint64_t offset, unsigned width) {
  auto result = std::uint64_t{0};
  for (auto i = 0U; i < width; ++i)
    result = result << 1 | (bitmap_bit(bytes, offset + i) ? 1U : 0U);
  return result;
}

void write_bits(
  std::string& bytes, std::uint64_t offset, unsigned width, std::uint64_t value) {
  for (auto at = offset + width; at-- > offset; value >>= 1) {
    const auto mask = 0x80U >> (at % 8);
    const auto others = static_cast<std::uint8_t>(bytes[at / 8]) & ~mask;
    bytes[at / 8] = static_cast<char>((value & 1U) != 0 ? others | mask : others);
  }
}

std::uint64_t count_ones(std::string_view bytes, bit_range in) {
  auto result = std::uint64_t{0};
  while (in.begin < in.end) {
    if (begins_with_word(in)) {
      result += static_cast<unsigned>(std::popcount(bitmap_word(&bytes[in.begin / 8])));
      in.begin += 64;
    } else {
      result += bitmap_bit(bytes, in.begin++) ? 1U : 0U;
    }
  }
  return result;
}

std::optional<std::uint64_t> find_bit(std::string_view bytes, bit_range in, bool value) {
  const auto without = value ? 0 : ~std::uint64_t{0};
  while (in.begin < in.end) {
    if (begins_with_word(in) && bitmap_word(&bytes[in.begin / 8]) == without)
      in.begin += 64;
    else if (bitmap_bit(bytes, in.begin) == value)
      return in.begin;
    else
      ++in.begin;
  }
  return std::nullopt;
}

void combine_bits(std::string& target, std::string_view other, bit_operation how) {
  target.resize(std::max(target.size(), other.size()));
  switch (how) {
    case bit_operation::conjunction:
      std::memset(target.data() + other.size(), 0, target.size() - other.size());
      return combine_words(target, other, std::bit_and{});
    case bit_operation::disjunction:
      return combine_words(target, other, std::bit_or{});
    case bit_operation::exclusion:
      return combine_words(target, other, std::bit_xor{});
  }
}

void invert_bits(std::string& target) {
  for (auto& x : target)
    x = static_cast<char>(~x);
}

} // namespace troupe::router::redis
