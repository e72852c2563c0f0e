/// The settings of the placer, which assigns the replicas of shards to nodes. `keys()` describes
/// those that users can change. Only those of the node with the catalog's master apply.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstdint>
#include <vector>

namespace troupe::storage {

struct placer_config {
  std::chrono::milliseconds replace_after{600'000};
  std::chrono::milliseconds balance_after{60'000};
  std::uint32_t moves_max = 2;

  /// Shortest time between two plans, so that events that arrive together lead to one plan.
  std::chrono::milliseconds pace{50};

  /// Wait after a failed put. It doubles with each further failure, up to the maximum.
  std::chrono::milliseconds retry_min{100};
  std::chrono::milliseconds retry_max{5'000};

  /// How long to wait for an answer of the catalog. Longer than an election, so that no
  /// request is repeated because of one.
  std::chrono::milliseconds answer_within{10'000};

  /// How long a new master waits for founders that are not alive. Longer tolerates a slow
  /// start of one, but all data waits if one is lost.
  std::chrono::milliseconds founders_within{10'000};

  /// Pause before another damaged replica of a shard is replaced. It doubles each time, until
  /// there was no damage for `repair_pause_max`. A record that damages every replica would
  /// otherwise be copied without end.
  std::chrono::milliseconds repair_pause_min{60'000};
  std::chrono::milliseconds repair_pause_max{3'600'000};

  /// Pause after a master has handed over, or has refused to.
  std::chrono::milliseconds handover_pause{2'000};

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::storage
