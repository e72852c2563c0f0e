/// Tells whether a look into the caches is likely to spare a read from disk.
///
/// A look that fails costs nearly half as much as the read that follows it. So while more than
/// three of four fail, only a sample is taken. Thread-safe; a lost update does no harm.
#pragma once

#include <algorithm>
#include <atomic>

namespace troupe::storage {

class cache_odds {
public:
  [[nodiscard]] bool is_worth_a_look() {
    return doubt_.load(std::memory_order_relaxed) < doubt_max - 2 * weight_of_success
           || skipped_.fetch_add(1, std::memory_order_relaxed) % sample_interval == 0;
  }

  void looked(bool has_failed) {
    const auto next
      = doubt_.load(std::memory_order_relaxed) + (has_failed ? 1 : -weight_of_success);
    doubt_.store(std::clamp(next, 0, doubt_max), std::memory_order_relaxed);
  }

private:
  static constexpr int doubt_max = 64;
  static constexpr int weight_of_success = 3;
  static constexpr unsigned sample_interval = 16;

  std::atomic<int> doubt_ = 0;
  std::atomic<unsigned> skipped_ = 0;
};

} // namespace troupe::storage
