/// Executes Redis's SCAN, KEYS, DBSIZE, RANDOMKEY, FLUSHDB and FLUSHALL, by requests to the shards.
/// A client sees and counts only the keys that it may read. To flush, it must have the right to
/// write all keys. No I/O; not thread-safe.
#pragma once

#include "router/redis/commands/port_feature.hpp"
#include "router/redis/databases/database_list.hpp"
#include "router/redis/databases/shard_client.hpp"
#include "router/redis/databases/spread_scan.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace troupe::router::redis {

struct task_environment {
  shard_client ask; ///< Sends requests to shards.
  std::shared_ptr<const database_list> databases;
  /// The hash slots to cover, ascending: all, or those of the node's own shards.
  std::vector<storage::slot_range> slots;
  spread_cursors* cursors = nullptr; ///< Cache of SCAN cursors; outlives the task.
  std::size_t reply_bytes_max = 0;   ///< A larger reply to KEYS becomes an error.
  std::uint64_t seed = 0;            ///< For RANDOMKEY.
  /// Logs `storage::flush_mark` in the shards of `slots`, and calls back. Empty without shards.
  std::function<void(std::function<void(const error&)>)> mark_flush{};
};

/// Starts the client's command `task`. Calls `done` once, now or later, with the RESP reply.
void run_keyspace_task(port_task task, task_environment in, task_done done);

} // namespace troupe::router::redis
