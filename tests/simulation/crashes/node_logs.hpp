/// The logs of a node, as tests with crashes use them.
///
/// The tests know neither files nor formats, so they can test any log. A new log needs
/// another implementation of `start_logs`, and no other change.
#pragma once

#include "actors/base/disk.hpp"
#include "storage/replica/replica.hpp"
#include "storage/store/memory_store.hpp"

#include <map>
#include <memory>
#include <vector>

namespace troupe::test {

/// What the log writer does with the logs of a node. Every error is final: the process
/// ends.
class node_logs {
public:
  node_logs() = default;
  node_logs(const node_logs&) = delete;
  node_logs& operator=(const node_logs&) = delete;
  virtual ~node_logs() = default;

  /// Saves epoch and vote durably.
  [[nodiscard]] virtual error save(shard_id in, const storage::hard_state& state) = 0;

  [[nodiscard]] virtual error
  append(shard_id in, const std::vector<storage::record_ptr>& records)
    = 0;

  /// Makes all appended records of all shards durable.
  [[nodiscard]] virtual error sync() = 0;

  /// Removes all records behind `last`, durably.
  [[nodiscard]] virtual error truncate_after(shard_id in, lsn last) = 0;

  /// Allows the log to delete records up to `last`, because the store has them.
  [[nodiscard]] virtual error release(shard_id in, lsn last) = 0;

  /// Replaces log and store by `shard_rows::copy`, which is of `at`, durably.
  [[nodiscard]] virtual error install(shard_id in, const storage::position& at) = 0;
};

struct started_logs {
  std::unique_ptr<node_logs> logs;
  std::map<shard_id, storage::recovered> found;
  std::map<shard_id, std::shared_ptr<storage::store>> rows; ///< The present stores.
};

/// The stores of a shard. They never lose anything.
struct shard_rows {
  std::shared_ptr<storage::memory_store> first
    = std::make_shared<storage::memory_store>();
  std::shared_ptr<storage::memory_store> copy{}; ///< A snapshot from another replica.
};

using shard_stores = std::map<shard_id, shard_rows>;

/// Starts a node that has these shards. Creates those that do not exist yet.
[[nodiscard]] expected<started_logs> start_logs(disk& files, const shard_stores& stores);

} // namespace troupe::test
