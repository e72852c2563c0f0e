/// This node's copy of the service registry: the entries of all owners (writers), within limits.
/// Merging is commutative, associative and idempotent, and the version of an owner never
/// decreases. Liveness and subscribers are handled elsewhere. Not thread-safe.
/// Source: Scuttlebutt (van Renesse et al., 2008).
#pragma once

#include "registry/owner_table.hpp"
#include "registry/registry_config.hpp"

#include <functional>
#include <map>
#include <vector>

namespace troupe::registry {

/// The deltas (each a run of one owner's writes) for one gossip message.
struct offer {
  std::vector<owner_delta> deltas;
  bool more = false; ///< Something did not fit.
};

class table {
public:
  explicit table(const registry_config& config) : config_{config} {}

  [[nodiscard]] const std::map<owner_id, owner_table>& owners() const { return owners_; }
  [[nodiscard]] const owner_table* find(const owner_id& owner) const;
  /// The version of `owner`'s copy; {0, 0} if the owner is unknown.
  [[nodiscard]] version current(const owner_id& owner) const;

  /// Creates ("founds") an empty table for `owner`, which must be unknown, at version `start`.
  void found(const owner_id& owner, version start);

  /// Writes a value. ec::invalid_argument: the key has no name or no kind. ec::too_large: the
  /// key or the value exceeds its limit. ec::busy: the owner's entries have reached theirs.
  /// @pre `at` is after `current(owner)`, and `owner` is known.
  [[nodiscard]] error put(
    const owner_id& owner, const entry_key& key, byte_buffer value, version at,
    time_point now);

  /// Replaces an entry by a tombstone. ec::not_found: there is no such entry.
  /// @pre As for `put`.
  [[nodiscard]] error
  erase(const owner_id& owner, const entry_key& key, version at, time_point now);

  /// Merges a delta of another node, or rejects all of it. ec::malformed: see `check_shape`.
  /// ec::too_large and ec::busy: it exceeds a limit.
  [[nodiscard]] expected<merge_result> merge(const owner_delta& delta, time_point now);

  /// Returns the writes that a peer with the versions `have` lacks, in at most delta_bytes_max.
  /// Starts with owner `first` and wraps around. Skips owners for which `offered` returns false.
  [[nodiscard]] offer lacking(
    const digest& have, const owner_id& first,
    const std::function<bool(const owner_id&)>& offered) const;

  /// Drops all tombstones that were received at `until` or earlier.
  void drop_tombstones(time_point until);
  void forget(const owner_id& owner) { owners_.erase(owner); }

  void check_invariants() const;

private:
  [[nodiscard]] error check_limits(const owner_delta& delta) const;
  [[nodiscard]] error check_entry(const entry_key& key, std::size_t value_bytes) const;

  registry_config config_;
  std::map<owner_id, owner_table> owners_;
};

} // namespace troupe::registry
