/// The id, slot, memory limit and eviction policy of a Redis database. Each command carries them.
#pragma once

#include "storage/model/record.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::router::redis {

/// Redis' `maxmemory-policy`. The numbers are sent between nodes.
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

/// As Redis names it: "allkeys-lru".
[[nodiscard]] std::string_view to_string(eviction_policy x);
[[nodiscard]] std::optional<eviction_policy> parse_eviction_policy(std::string_view name);

/// Databases come in *sets* (namespaces). A database's id is `16 * set index + SELECT number`.
inline constexpr auto databases_per_set = std::uint32_t{16};
inline constexpr auto database_sets_max = std::uint32_t{256};
inline constexpr auto database_id_end = databases_per_set * database_sets_max;

/// Returns the hash slot with all keys of a database; no two share one. Consecutive numbers, and
/// the same number of consecutive sets, are far apart, and so usually on different shards.
/// @pre `id` is not 0, and below `database_id_end`.
[[nodiscard]] slot slot_of_database(std::uint32_t id);

/// Returns the id of the database that lives in this slot; 0 if none does.
[[nodiscard]] std::uint32_t database_in(slot in);

/// The prefix of the stored keys (`space::keys`) of all databases but 0. No key of database 0 in
/// their slots begins with it, because the hash tag belongs to a slot without a database.
inline constexpr auto database_row_prefix = std::string_view{"\xff{x}"};

[[nodiscard]] inline bool is_database_row(slot in, std::string_view key) {
  return key.starts_with(database_row_prefix) && database_in(in) != 0;
}

/// Whether `key` is a temporary in which an import builds a value. Listings and evictions skip it.
[[nodiscard]] inline bool is_staging_key(std::string_view key) {
  return key.starts_with("\xff\xffimport");
}

struct database_size {
  std::uint64_t keys = 0;
  std::uint64_t expiring = 0; ///< Keys with an expiry.
  std::uint64_t bytes = 0;    ///< What counts against `maxmemory`.

  friend bool operator==(const database_size&, const database_size&) = default;
};

/// The identity and the settings of a database.
struct database_terms {
  /// Unique in the cluster; not the number that clients select. 0 is the database that is
  /// spread over all slots. Each other one has all its keys in one slot.
  std::uint32_t id = 0;
  eviction_policy policy = eviction_policy::noeviction;
  std::uint64_t bytes_max = 0; ///< `maxmemory`; 0: no limit.

  [[nodiscard]] bool is_spread() const { return id == 0; }

  /// Whether evictions must know when and how often keys are used.
  [[nodiscard]] bool goes_by_uses() const {
    return bytes_max != 0 && policy >= eviction_policy::allkeys_lru
           && policy <= eviction_policy::volatile_lfu;
  }

  friend bool operator==(const database_terms&, const database_terms&) = default;
};

} // namespace troupe::router::redis
