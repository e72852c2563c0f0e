/// Decides when a restarted node's replicas have caught up, so that a rolling restart may go on.
/// A shard that has caught up once stays so, even if it lags under load later. Does no I/O.
#pragma once

#include "actors/base/time.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace troupe::monitor {

/// The state of a shard, from one poll of all its replicas.
struct seen_shard {
  std::uint32_t shard = 0;
  std::optional<std::uint64_t> master_commit{}; ///< Log position. None: no master seen.
  /// A replica on a live node has not answered. It may be the master.
  bool has_silent_replica = false;
  bool is_here = false; ///< This node has a replica, or is getting one.
  /// The last committed log position on this node's disk. None: its replica cannot vote, or has not
  /// answered.
  std::optional<std::uint64_t> own_commit{};
  /// A replica was on this node before it lost its disk, and is not replaced yet.
  bool has_lost_replica = false;
};

class catch_up {
public:
  /// A shard without a master for `election_max` needs no catching up. The wait keeps the election
  /// after this node's own crash from exempting a shard. With a silent replica it is >= 1 minute.
  explicit catch_up(duration election_max) : election_max_{election_max} {}

  /// Records a poll of all shards, and returns the shards that this node still waits for. It also
  /// waits for the metadata shard, and returns only that if the poll lacks it.
  [[nodiscard]] std::vector<std::uint32_t>
  saw(const std::vector<seen_shard>& shards, time_point now);

  /// Whether the node has caught up: `saw` has returned an empty list at least once.
  [[nodiscard]] bool is_done() const { return is_done_; }

private:
  struct progress {
    bool is_done = false;
    std::optional<time_point> masterless_since;
    std::optional<std::uint64_t> goal; // What the master had committed at `goal_at`.
    time_point goal_at{};
  };

  [[nodiscard]] bool is_excused(const seen_shard& x, time_point now);
  [[nodiscard]] bool has_reached_master(const seen_shard& x, time_point now);

  duration election_max_;
  std::map<std::uint32_t, progress> shards_;
  bool is_done_ = false;
};

} // namespace troupe::monitor
