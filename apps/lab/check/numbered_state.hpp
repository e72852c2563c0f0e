/// A pattern of writes with which simulations detect stale reads.
///
/// A single client writes 1, 2, 3 and so on, each to the next of a few keys, and each only when
/// the one before is acknowledged. So if a reader has seen a number, it knows the least that every
/// key must show from then on.
#pragma once

#include <cstdint>
#include <string>

namespace troupe::lab {

inline constexpr auto numbered_key_count = std::uint64_t{3};

/// Returns the key to which `number` is written.
[[nodiscard]] inline std::string key_of_number(std::uint64_t number) {
  return "number." + std::to_string(number % numbered_key_count);
}

/// Returns the number that the same key had before; 0 if there was none.
[[nodiscard]] constexpr std::uint64_t number_before(std::uint64_t number) {
  return number > numbered_key_count ? number - numbered_key_count : 0;
}

/// Returns the number in the `key`-th key when `newest` is the newest of all; 0 for none.
[[nodiscard]] constexpr std::uint64_t number_in(std::uint64_t key, std::uint64_t newest) {
  const auto since = (newest + numbered_key_count - key) % numbered_key_count;
  return newest > since ? newest - since : 0;
}

} // namespace troupe::lab
