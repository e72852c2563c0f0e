/// Lets the replicas of one node take turns with elections that keep failing.
///
/// On a node with many shards and little CPU, the elections of all shards delay each other until
/// each times out. A few at a time succeed. Thread-safe.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"

#include <cstddef>
#include <map>
#include <mutex>

namespace troupe::storage {

class election_turns {
public:
  static constexpr auto count_max = std::size_t{16}; ///< Turns at the same time.

  /// Gives `shard` a turn for `length`, and returns false if none is free. A shard that still has
  /// one keeps it, but no longer than before. Shards that hear no peer (`is_alone`) get only half
  /// of the turns, so that they do not delay those that can elect a master.
  [[nodiscard]] bool
  take(shard_id shard, time_point now, duration length, bool is_alone = false) {
    const auto guard = std::lock_guard{mutex_};
    std::erase_if(taken_, [now](const auto& x) { return x.second.end <= now; });
    auto alone_count = std::size_t{0};
    for (const auto& x : taken_)
      alone_count += x.second.is_alone ? 1U : 0U;
    if (taken_.size() < count_max && (!is_alone || alone_count < count_max / 2))
      taken_.try_emplace(shard, taken_turn{now + length, is_alone});
    return taken_.contains(shard);
  }

  /// Ends the turn of `shard` early, if it has one.
  void give_back(shard_id shard) {
    const auto guard = std::lock_guard{mutex_};
    taken_.erase(shard);
  }

private:
  struct taken_turn {
    time_point end;
    bool is_alone = false;
  };

  std::mutex mutex_;
  std::map<shard_id, taken_turn> taken_;
};

} // namespace troupe::storage
