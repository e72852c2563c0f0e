/// The gossip message that replicates the service registry: digests (what the sender has) and
/// deltas (what the receiver lacks). Each entry has one *owner*, its only writer: a node, or the
/// *catalog* (shard 0, which stores the cluster's metadata).
///
/// Source: Scuttlebutt (van Renesse, Dumitriu, Gough, Thomas: Efficient Reconciliation
/// and Flow Control for Anti-Entropy Protocols, 2008).
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/error.hpp"
#include "registry/key.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

namespace troupe::registry {

/// One write: a value, or a tombstone if there is no value.
struct entry {
  entry_key key;
  version written;
  std::optional<byte_buffer> value;

  friend bool operator==(const entry&, const entry&) = default;
};

/// All entries of one owner that the sender holds and that were written in (from, to],
/// oldest first.
///
/// A receiver whose version is in [from, to) has version `to` after merging it. It may miss
/// values that were overwritten in between, but never the latest value of a key.
struct owner_delta {
  owner_id owner;
  version from;
  version to;
  /// All entries of the owner: they replace what the receiver has. Sent when the receiver's
  /// version is before `floor`: it may lack tombstones that the sender has dropped.
  bool full = false;
  /// With `full`: the version of the newest tombstone that the sender has dropped.
  version floor;
  std::vector<entry> entries;

  friend bool operator==(const owner_delta&, const owner_delta&) = default;
};

/// The version that the sender has of each owner.
struct digest {
  enum class scope : std::uint8_t {
    all,    ///< Lists all owners that the sender knows. Request and send deltas.
    listed, ///< A request for deltas of the listed owners.
  };

  scope about = scope::all;
  std::map<owner_id, version> versions;

  friend bool operator==(const digest&, const digest&) = default;
};

/// The only message between registries. The receiver merges the deltas, then answers the digest.
struct sync_message {
  std::vector<owner_delta> deltas;
  std::optional<digest> have;
  bool more = false; ///< The byte limit has cut the deltas: ask for the rest at once.
  bool ack = false;  ///< Confirm the deltas with a listed digest of their owners.

  [[nodiscard]] bool empty() const { return deltas.empty() && !have; }

  friend bool operator==(const sync_message&, const sync_message&) = default;
};

/// An upper bound of an entry's size on the wire. All byte limits of the registry use it.
[[nodiscard]] std::size_t wire_bytes(const entry_key& key, std::size_t value_bytes);
/// The size of an `owner_delta` without its entries.
inline constexpr std::size_t owner_delta_bytes = 128;
[[nodiscard]] std::size_t wire_bytes(const owner_delta& delta);

/// Validates the version range, order and keys of `delta`, in O(n log n). Fails with ec::malformed.
[[nodiscard]] error check_shape(const owner_delta& delta);

// -- The messages from this node's replica of the catalog to the registry.

/// All entries that shard 0 has changed in (from, to], oldest first.
struct catalog_delta {
  version from;
  version to;
  std::vector<entry> entries;

  friend bool operator==(const catalog_delta&, const catalog_delta&) = default;
};

/// All entries of shard 0 at version `at`, oldest first.
struct catalog_state {
  version at;
  std::vector<entry> entries;

  friend bool operator==(const catalog_state&, const catalog_state&) = default;
};

} // namespace troupe::registry
