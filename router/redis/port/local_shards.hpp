/// Maps a hash slot to this node's replica of its shard, so that the Redis port can read locally.
/// Does no I/O. Cost: O(1), unless many ranges of slots are small.
#pragma once

#include "router/data/messages.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::router::redis {

class local_shards {
public:
  /// Consecutive slots of one shard, with the reader of the local replica.
  struct range {
    storage::slot_range slots;
    shard_id shard;
    const storage::replica_reader* reader = nullptr;
    /// False if the replica was removed from its shard; it then cannot measure its lag.
    bool is_member = false;
  };

  local_shards() = default;

  /// Indexes a snapshot of the slot map and the local replicas. `of` must outlive this object.
  explicit local_shards(const data_snapshot& of);

  /// Returns the range with the slot `in`; null if this node has no readable replica for it.
  [[nodiscard]] const range* find(slot in) const {
    for (auto i = std::size_t{first_of_[in.value() / stride]}; i < ranges_.size(); ++i)
      if (in <= ranges_[i].slots.last)
        return ranges_[i].slots.first <= in ? &ranges_[i] : nullptr;
    return nullptr;
  }

private:
  // A binary search mispredicts its branches, and an entry for each slot misses the cache.
  static constexpr std::size_t stride = 128;

  std::vector<range> ranges_; // Ascending.
  /// For every `stride` slots, the first range that does not end before them.
  std::array<std::uint16_t, storage::slot_count / stride> first_of_{};
};

} // namespace troupe::router::redis
