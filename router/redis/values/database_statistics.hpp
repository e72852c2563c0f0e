/// Counts each Redis database's hits, misses, expiries and evictions on one node. Thread-safe.
#pragma once

#include "router/redis/values/database.hpp"

#include <array>
#include <atomic>
#include <cstdint>

namespace troupe::router::redis {

struct key_counts {
  std::uint64_t hits = 0;   ///< Keys that reads have found.
  std::uint64_t misses = 0; ///< Keys that reads have not found.
  std::uint64_t expired = 0;
  std::uint64_t evicted = 0;

  friend bool operator==(const key_counts&, const key_counts&) = default;
};

class database_statistics {
public:
  /// Adds `x` to the counts. `database` is an id below `database_id_end`, here and in `of`.
  void add(std::uint32_t database, const key_counts& x);
  [[nodiscard]] key_counts of(std::uint32_t database) const;
  [[nodiscard]] key_counts total() const;
  void reset();

private:
  using counters = std::array<std::atomic<std::uint64_t>, 4>;

  /// Threads count the reads of database 0 in cache lines of their own.
  struct alignas(64) stripe {
    counters counts{};
  };

  std::array<stripe, 16> spread_{};
  std::array<counters, database_id_end> others_{};
};

} // namespace troupe::router::redis
