/// Settings of the service registry, a key-value table that direct pushes and gossip copy to all
/// nodes. An *owner* is the writer of a set of entries, usually a node.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstddef>
#include <vector>

namespace troupe::registry {

struct registry_config {
  /// A change is pushed to at most this many interested nodes, chosen at random.
  std::size_t push_fanout_max = 64;

  std::chrono::milliseconds gossip_interval{1'000};
  std::size_t gossip_fanout = 1; ///< Peers contacted in each gossip round.

  /// How long tombstones and dead nodes' entries are kept. A node that was away for longer receives
  /// all entries of an owner instead of the changes. That costs traffic, not correctness.
  std::chrono::milliseconds retention{std::chrono::hours{24}};

  std::chrono::milliseconds collect_interval{60'000}; ///< Time between purges.
  std::size_t delta_bytes_max = 2U << 20U; ///< Limits the changes in one message.

  /// Limits one owner's entries, including tombstones, which are dropped to make room for values.
  std::size_t owner_bytes_max = 1U << 20U;

  std::size_t owner_entries_max = 4'096;

  /// Beyond this many tombstones of one owner, the oldest are dropped before `retention` is over.
  std::size_t owner_tombstones_max = 4'096;

  /// Limits the value of one entry. Routing rules with scripts are the largest values.
  std::size_t value_bytes_max = 64U << 10U;

  std::size_t key_bytes_max = 512; ///< For a key's name and instance together.

  std::size_t owners_max = 4'096;      ///< Includes dead nodes within `retention`.
  std::size_t subscribers_max = 4'096; ///< On this node.

  /// A subscriber with this many unacked pushes gets nothing until it acks all, then a snapshot.
  std::size_t unacked_max = 64;

  // If at least `vanished_owners_min` nodes with over `vanished_ratio_max` of all service instances
  // die within `detection_window`, a partition is assumed: they stay listed, and are probed.
  std::chrono::milliseconds detection_window{10'000};
  double vanished_ratio_max = 0.5;
  std::size_t vanished_owners_min = 2;
  std::chrono::milliseconds probe_interval{5'000};

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::registry
