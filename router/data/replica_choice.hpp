/// Chooses the replica that answers a read which need not go to the master.
/// A replica on the own node comes first, because it costs no message between nodes. Of the
/// others, two slaves are drawn, and the one that has answered faster is taken. So busy
/// slaves get fewer reads, and no slave gets all of them. A replica that was too far behind
/// or did not answer gets no reads for a while.
/// Does no I/O; not thread-safe. Source: Mitzenmacher, "The power of two choices in randomized load
/// balancing" (2001).
#pragma once

#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "router/data/map.hpp"

#include <map>
#include <optional>
#include <span>
#include <utility>

namespace troupe::router {

class replica_choice {
public:
  explicit replica_choice(random_source random) : random_{random} {}

  /// Sets the local node, whose replicas are preferred.
  void home_is(const node_id& self) { home_ = self; }

  /// Picks a replica that is not in `tried`, and never a remote master. None if no replica is left.
  /// @pre the map knows the shard.
  [[nodiscard]] std::optional<node_id> choose(
    shard_id shard, const data_map& map, std::span<const node_id> tried, time_point now);

  /// The last resort: picks the local replica or else a random live one, however stale.
  [[nodiscard]] std::optional<node_id> choose_any(shard_id shard, const data_map& map);

  /// The replica has answered after `took`.
  void answered(shard_id shard, const node_id& node, duration took);

  /// The replica is too far behind, or cannot be reached.
  void failed(shard_id shard, const node_id& node, time_point now);

private:
  struct record {
    duration took{};        // Usually, lately. 0: nothing is known, so it is tried.
    time_point usable_at{}; // It is left out until then.
  };

  [[nodiscard]] duration time_of(shard_id shard, const node_id& node) const;

  random_source random_;
  node_id home_;
  std::map<std::pair<shard_id, node_id>, record> records_;
};

} // namespace troupe::router
