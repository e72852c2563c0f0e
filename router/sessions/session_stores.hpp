/// The stores of this node's replicas, for searches that read all their rows.
///
/// It keeps what the shards open, and prolongs no store's life. Thread-safe.
#pragma once

#include "storage/model/store.hpp"
#include "storage/model/store_opener.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace troupe::router {

class session_stores {
public:
  /// Returns an opener that does the same as `open`, and remembers the stores.
  /// @pre this object outlives the result.
  [[nodiscard]] storage::store_opener watch(storage::store_opener open);

  /// Returns null if this node has no replica of the shard.
  [[nodiscard]] std::shared_ptr<const storage::store> find(shard_id shard) const;

private:
  mutable std::mutex mutex_;
  // The name of a replica's directory has the shard (storage/log/replica_files.hpp). While a
  // store is replaced, a replica has two.
  using place = std::pair<std::string, storage::store_number>;
  std::map<place, std::weak_ptr<const storage::store>> stores_;
};

} // namespace troupe::router
