/// The longest common subsequence of two strings. Among several, it is the one that Redis finds.
///
/// Takes one bit of memory for each pair of bytes, and one step for 64 pairs.
/// Source: Crochemore, Iliopoulos, Pinzon and Reid, "A fast and practical bit-vector algorithm
/// for the longest common subsequence problem", 2001.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// Bytes of the subsequence that follow each other in both strings.
struct common_run {
  std::size_t in_first = 0;
  std::size_t in_second = 0;
  std::size_t size = 0;
};

/// Returns the runs from the last to the first.
[[nodiscard]] std::vector<common_run>
longest_common_subsequence(std::string_view first, std::string_view second);

} // namespace troupe::router::redis
