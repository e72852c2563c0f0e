#include "router/redis/values/common_subsequence.hpp"

#include <array>
#include <cstdint>

namespace troupe::router::redis {

namespace {

using lcs_words = std::vector<std::uint64_t>;

/// For each byte value of `first`: a bit for each of its positions in `second`.
std::array<lcs_words, 256>
lcs_positions(std::string_view first, std::string_view second, std::size_t width) {
  auto result = std::array<lcs_words, 256>{};
  for (const auto x : first)
    result[static_cast<std::uint8_t>(x)].resize(width);
  for (auto j = std::size_t{0}; j < second.size(); ++j)
    if (auto& bits = result[static_cast<std::uint8_t>(second[j])]; !bits.empty())
      bits[j / 64] |= std::uint64_t{1} << (j % 64);
  return result;
}

/// Bit j of row i is 0 if `second[j]` lengthens the subsequence that `first[0..i]` has in
/// common with the bytes before it.
lcs_words lcs_table(std::string_view first, std::string_view second, std::size_t width) {
  const auto positions = lcs_positions(first, second, width);
  auto result = lcs_words(first.size() * width);
  for (auto i = std::size_t{0}; i < first.size(); ++i) {
    const auto& matches = positions[static_cast<std::uint8_t>(first[i])];
    auto carry = std::uint64_t{0};
    for (auto w = std::size_t{0}; w < width; ++w) {
      const auto above = i == 0 ? ~std::uint64_t{0} : result[(i - 1) * width + w];
      const auto partial = above + (above & matches[w]);
      const auto sum = partial + carry;
      carry = partial < above || sum < partial ? 1 : 0;
      result[i * width + w] = sum | (above & ~matches[w]);
    }
  }
  return result;
}

} // namespace

std::vector<common_run>
longest_common_subsequence(std::string_view first, std::string_view second) {
  const auto width = (second.size() + 63) / 64;
  const auto table = lcs_table(first, second, width);
  auto result = std::vector<common_run>{};
  auto i = first.size();
  auto j = second.size();
  while (i > 0 && j > 0) {
    if (first[i - 1] == second[j - 1]) {
      if (result.empty() || result.back().in_first != i || result.back().in_second != j)
        result.push_back({});
      result.back() = {--i, --j, result.back().size + 1};
    } else if ((table[(i - 1) * width + (j - 1) / 64] >> ((j - 1) % 64) & 1U) == 0) {
      --i;
    } else {
      --j;
    }
  }
  return result;
}

} // namespace troupe::router::redis
