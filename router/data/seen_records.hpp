/// Tracks the newest log position that one client has seen of each shard, so that no replica serves
/// the client older data (read-your-writes, monotonic reads). Not thread-safe. Cost: O(log shards).
#pragma once

#include "storage/model/position.hpp"

#include <algorithm>
#include <vector>

namespace troupe::router {

/// A log record that a client has written, or the newest one that an answer may have shown.
struct seen_record {
  shard_id shard;
  storage::position at;

  friend bool operator==(const seen_record&, const seen_record&) = default;
};

class seen_records {
public:
  /// Raises the position of `x.shard` to `x.at`, unless it is higher already.
  void saw(const seen_record& x) {
    const auto found = place_of(x.shard);
    if (found == newest_.end() || found->shard != x.shard)
      newest_.insert(found, x);
    else
      found->at = std::max(found->at, x.at);
  }

  /// Returns the newest record; {0, 0} if the client has seen nothing of the shard.
  [[nodiscard]] storage::position of(shard_id shard) const {
    const auto found = std::ranges::lower_bound(newest_, shard, {}, &seen_record::shard);
    return found == newest_.end() || found->shard != shard ? storage::position{}
                                                           : found->at;
  }

  /// Call it after a failover has lost the record seen, so that later reads do not demand it.
  void forget(shard_id shard) {
    std::erase_if(newest_, [shard](const seen_record& x) { return x.shard == shard; });
  }

private:
  [[nodiscard]] std::vector<seen_record>::iterator place_of(shard_id shard) {
    return std::ranges::lower_bound(newest_, shard, {}, &seen_record::shard);
  }

  std::vector<seen_record> newest_; // Ascending by shard.
};

} // namespace troupe::router
