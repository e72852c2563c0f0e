/// Says how long a store (a replica's database) pauses between two batches of records while its
/// merges of files are behind. The rate falls smoothly as the debt grows, so it settles where the
/// merges keep up.
#pragma once

#include "actors/base/time.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>

namespace troupe::storage {

/// Writers may wait for the next batch, so this is well below their usual deadline of 5 s.
inline constexpr auto apply_pause_max = duration{std::chrono::seconds{2}};

/// Half of the debt that stops flushes, which leaves time for a merge.
inline constexpr auto debt_of_lowest_rate = 0.5;

/// Returns the pause after a batch of `bytes`. `debt` is the `store::merge_debt`.
[[nodiscard]] inline duration pause_after_batch(std::size_t bytes, double debt) {
  constexpr auto first_bytes_per_second = double{64 << 20};
  constexpr auto halving_count = 7.0; // Down to 512 KiB/s.
  if (debt <= 0)
    return {};
  const auto rate
    = first_bytes_per_second
      / std::exp2(halving_count * std::min(debt / debt_of_lowest_rate, 1.0));
  const auto pause = std::chrono::duration<double>{static_cast<double>(bytes) / rate};
  return std::min(std::chrono::duration_cast<duration>(pause), apply_pause_max);
}

} // namespace troupe::storage
