/// What a replica keeps on disk beside its log: its identity, its epoch (Raft's term) and its vote.
#pragma once

#include "actors/base/ids.hpp"

#include <cstdint>
#include <optional>

namespace troupe::storage {

/// Raft's persistent state. Must be durable before the replica sends another message.
struct hard_state {
  epoch at; ///< The current epoch.
  std::optional<replica_id> voted_for;

  friend bool operator==(const hard_state&, const hard_state&) = default;
};

/// Numbers a replica's databases (`db-<number>` in its directory; see directory.hpp). 0 was created
/// with the replica. A snapshot that replaces the database gets another number.
using store_number = strong<struct store_number_tag, std::uint64_t>;

/// The replica that a directory belongs to. Written once.
struct identity {
  cluster_id cluster;
  shard_id shard;
  replica_id replica;

  friend bool operator==(const identity&, const identity&) = default;
};

} // namespace troupe::storage
