/// Hits, misses, expired and evicted keys of each database, as far as this node has evaluated them.
///
/// Thread-safe. Each thread has counters of its own, so `add` neither locks nor shares a cache
/// line, except when a thread meets a database for the first time.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <thread>

namespace troupe::router {

/// A number that one thread increases and any thread reads.
class own_count {
public:
  void add(std::uint64_t n) {
    value_.store(value_.load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
  }
  [[nodiscard]] std::uint64_t value() const {
    return value_.load(std::memory_order_relaxed);
  }

private:
  std::atomic<std::uint64_t> value_{0};
};

struct keyspace_counts {
  std::uint64_t hits = 0;   ///< Keys that a reading command has found.
  std::uint64_t misses = 0; ///< Keys that it has not found.
  std::uint64_t expired = 0;
  std::uint64_t evicted = 0;

  keyspace_counts& operator+=(const keyspace_counts& x) {
    hits += x.hits;
    misses += x.misses;
    expired += x.expired;
    evicted += x.evicted;
    return *this;
  }
  friend bool operator==(const keyspace_counts&, const keyspace_counts&) = default;
};

/// By `database_terms::id`.
using keyspace_counts_by_id = std::map<std::uint32_t, keyspace_counts>;

class keyspace_counters {
public:
  keyspace_counters();

  /// Call it once for an evaluation that lacked no rows.
  void add(std::uint32_t database, const keyspace_counts& x);

  [[nodiscard]] keyspace_counts_by_id totals() const;

private:
  struct alignas(64) cells {
    own_count hits;
    own_count misses;
    own_count expired;
    own_count evicted;
  };
  using cells_by_id = std::map<std::uint32_t, cells>;

  std::uint64_t instance_; // Unlike the address, it is never used again.
  mutable std::mutex mutex_;
  std::map<std::thread::id, cells_by_id> threads_;
};

} // namespace troupe::router
