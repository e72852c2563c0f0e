/// The settings of the placer, which assigns the replicas of shards to nodes. Users can set the
/// first three. Only the values on the master node of the catalog (the metadata shard) apply.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstdint>
#include <vector>

namespace troupe::storage {

struct placer_config {
  /// When a node has been gone for this long, its replicas are rebuilt on other nodes.
  std::chrono::milliseconds replace_after{600'000};
  /// Master roles are spread evenly when no node has come or gone for this long.
  std::chrono::milliseconds balance_after{60'000};
  std::uint32_t moves_max = 2; ///< Shards that may change replicas at the same time.

  /// Shortest time between two plans, so that events that arrive together lead to one plan.
  std::chrono::milliseconds pace{50};

  /// Back-off after a failed write to the catalog. It doubles with each failure, up to the maximum.
  std::chrono::milliseconds retry_min{100};
  std::chrono::milliseconds retry_max{5'000};

  /// The timeout of catalog requests. Longer than an election, so that none causes a retry.
  std::chrono::milliseconds answer_within{10'000};

  /// How long the first placement waits for all initial nodes of the cluster. Longer tolerates a
  /// slow start of one, but all data waits if one is lost.
  std::chrono::milliseconds founders_within{10'000};

  /// Pause before another damaged replica of a shard is replaced. It doubles each time, until
  /// there was no damage for `repair_pause_max`. A record that damages every replica would
  /// otherwise be copied without end.
  std::chrono::milliseconds repair_pause_min{60'000};
  std::chrono::milliseconds repair_pause_max{3'600'000};

  /// Pause after a master has handed over, or has refused to.
  std::chrono::milliseconds handover_pause{2'000};

  /// The pause before another handover to a node doubles with each failed one, up to this.
  std::chrono::milliseconds handover_pause_max{120'000};

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::storage
