/// Leases of GETLEASE, a Redis command of troupe: one client recomputes a missing key, others wait.
/// A lease is a *row* (stored record) of its own. A write of its key deletes that row and wakes the
/// waiting clients. So that no write has to look for the row, each node remembers the leases that
/// it has seen. A shard's new master (leader) may not know a lease. Such a lease is still void
/// while the key has another version than when it was granted.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Returns the key of the lease's row in `space::app`, a key space apart from the Redis keys.
[[nodiscard]] std::string lease_row_key(std::uint32_t database, std::string_view key);

/// A filter of the keys that may have an unexpired lease. Thread-safe, without locks.
class lease_hints {
public:
  /// Records a lease that lasts until the wall time `until_ms`.
  void saw(std::uint32_t database, std::string_view key, std::uint64_t until_ms);

  [[nodiscard]] bool any_at(std::uint64_t wall_ms) const {
    return latest_ms_.load(std::memory_order_relaxed) > wall_ms;
  }

  /// Whether the key may have a lease at `wall_ms` (`any_at`: any key). Has false positives.
  [[nodiscard]] bool
  may_have(std::uint32_t database, std::string_view key, std::uint64_t wall_ms) const;

private:
  std::atomic<std::uint64_t> latest_ms_ = 0;
  std::array<std::atomic<std::uint64_t>, 4'096> until_ms_{}; // By a hash of the key.
};

} // namespace troupe::router::redis
