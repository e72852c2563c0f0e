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
  /// one keeps it, but no longer than before: one without a majority must not block others.
  [[nodiscard]] bool take(shard_id shard, time_point now, duration length) {
    const auto guard = std::lock_guard{mutex_};
    std::erase_if(ends_, [now](const auto& x) { return x.second <= now; });
    if (ends_.size() < count_max)
      ends_.try_emplace(shard, now + length);
    return ends_.contains(shard);
  }

  /// Ends the turn of `shard` early, if it has one.
  void give_back(shard_id shard) {
    const auto guard = std::lock_guard{mutex_};
    ends_.erase(shard);
  }

private:
  std::mutex mutex_;
  std::map<shard_id, time_point> ends_;
};

} // namespace troupe::storage
