/// The configuration of the registry. `keys()` describes the settings; comments here add
/// details of the implementation.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstddef>
#include <vector>

namespace troupe::registry {

struct registry_config {
  /// If more nodes want a change, this many are chosen at random.
  std::size_t push_fanout_max = 64;

  std::chrono::milliseconds gossip_interval{1'000};
  std::size_t gossip_fanout = 1;

  /// A node that was away for longer receives all entries of an owner instead of the
  /// changes. That costs traffic, not correctness.
  std::chrono::milliseconds retention{std::chrono::hours{24}};

  std::chrono::milliseconds collect_interval{60'000};
  std::size_t delta_bytes_max = 2U << 20U;

  /// Includes tombstones, which are dropped to make room for values.
  std::size_t owner_bytes_max = 1U << 20U;

  std::size_t owner_entries_max = 4'096;

  /// When there are more, the oldest are dropped before `retention` is over.
  std::size_t owner_tombstones_max = 4'096;

  /// Rules with scripts are the largest values.
  std::size_t value_bytes_max = 64U << 10U;

  /// For an entry's name and instance together.
  std::size_t key_bytes_max = 512;

  std::size_t owners_max = 4'096;
  std::size_t subscribers_max = 4'096;

  /// Beyond this number, a subscriber receives nothing until it has acknowledged all
  /// pushes. Then it receives a snapshot.
  std::size_t unacked_max = 64;

  // Self-preservation: what to do when many owners disappear at once.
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
