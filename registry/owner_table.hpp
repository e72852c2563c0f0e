/// One node's copy of the service registry entries that one *owner* (a node, or the metadata shard)
/// has written. Copies converge by exchanging *deltas*: the writes between two versions.
/// The copy has a version v, which never decreases. For each key whose newest write is at
/// most v, the copy contains that write, except for tombstones at or before `floor`.
/// Not thread-safe. Cost: O(log entries) for a write, O(entries sent) for a delta.
/// Source: Scuttlebutt, section 3 (versioned state, version order within an owner).
#pragma once

#include "actors/base/time.hpp"
#include "registry/sync.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace troupe::registry {

/// The result of merging a delta.
enum class verdict : std::uint8_t {
  merged, ///< It contained something new.
  old,    ///< Everything was known.
  gap,    ///< It starts after the version of this copy: request what is missing.
};

struct merge_result {
  verdict what{};
  std::vector<entry_key> changed; ///< Keys whose value may have changed.
};

class owner_table {
public:
  struct record {
    version written;
    std::optional<byte_buffer> value; ///< None: a tombstone.
    time_point since;                 ///< When this copy received it.

    [[nodiscard]] bool live() const { return value.has_value(); }
  };

  /// An empty copy with version `start`.
  explicit owner_table(const owner_id& owner, version start = {})
      : owner_{owner}, current_{start} {}

  [[nodiscard]] const owner_id& owner() const { return owner_; }
  [[nodiscard]] version current() const { return current_; }
  /// The version of the newest tombstone that was dropped. A copy with an earlier version
  /// needs a full delta.
  [[nodiscard]] version floor() const { return floor_; }
  [[nodiscard]] const std::map<entry_key, record>& records() const { return records_; }
  [[nodiscard]] const record* find(const entry_key& key) const;

  [[nodiscard]] std::size_t live_count() const {
    return records_.size() - tombstones_.size();
  }
  [[nodiscard]] std::size_t tombstone_count() const { return tombstones_.size(); }
  [[nodiscard]] std::size_t live_bytes() const { return live_bytes_; }
  [[nodiscard]] std::size_t bytes() const { return live_bytes_ + tombstone_bytes_; }

  /// Writes a value, or a tombstone if there is none. The version becomes `at`.
  /// @pre `at` is after `current()`.
  void write(
    const entry_key& key, std::optional<byte_buffer> value, version at, time_point now);

  /// Returns the writes that a copy at version `have` lacks, cut between versions to fit
  /// `bytes_max`. A full delta (all entries) is never cut. None if nothing is missing or fits.
  [[nodiscard]] std::optional<owner_delta>
  delta_since(version have, std::size_t bytes_max) const;

  /// Merges a delta of another copy. Idempotent. Old writes are ignored; a delta behind a
  /// gap changes nothing.
  /// @pre `delta` is of this owner and `check_shape` finds nothing wrong with it.
  [[nodiscard]] merge_result merge(const owner_delta& delta, time_point now);

  /// Whether merging `delta` removes all present entries first.
  [[nodiscard]] bool replaced_by(const owner_delta& delta) const;

  /// Drops the tombstones that were received at `until` or earlier.
  void drop_tombstones(time_point until);

  /// Drops the oldest tombstones until at most `count_max` are left and `bytes()` is at most
  /// `bytes_max`, or until there are none.
  void shrink(std::size_t count_max, std::size_t bytes_max);

  void check_invariants() const;

private:
  struct stamped {
    version written;
    entry_key key;
    friend auto operator<=>(const stamped&, const stamped&) = default;
    friend bool operator==(const stamped&, const stamped&) = default;
  };

  [[nodiscard]] owner_delta full_delta() const;
  [[nodiscard]] std::optional<owner_delta>
  cut_delta(version from, std::size_t bytes_max) const;
  [[nodiscard]] entry entry_of(const stamped& x) const;
  void store(const entry_key& key, record value);
  void drop(const entry_key& key);
  void drop_oldest_tombstone();

  owner_id owner_;
  version current_;
  version floor_;
  std::map<entry_key, record> records_;
  std::set<stamped> by_version_; // Every record.
  std::set<stamped> tombstones_; // The records without a value.
  std::size_t live_bytes_ = 0;
  std::size_t tombstone_bytes_ = 0;
};

} // namespace troupe::registry
