/// A database, as far as the master of its slot must know it. Each command carries this.
#pragma once

#include <cstdint>

namespace troupe::router {

/// The numbers are sent between nodes.
enum class eviction_policy : std::uint8_t {
  noeviction,
  allkeys_lru,
  volatile_lru,
  allkeys_lfu,
  volatile_lfu,
  allkeys_random,
  volatile_random,
  volatile_ttl,
};

struct database_terms {
  /// Unique in the cluster; not the number that clients select. 0 is the database that is
  /// spread over all slots. Each other one has all its keys in one slot.
  std::uint32_t id = 0;
  eviction_policy policy = eviction_policy::noeviction;
  std::uint64_t bytes_max = 0; ///< 0: no limit.

  [[nodiscard]] bool is_spread() const { return id == 0; }
  friend bool operator==(const database_terms&, const database_terms&) = default;
};

} // namespace troupe::router
