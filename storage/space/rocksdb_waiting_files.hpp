/// Lets the writes of RocksDB wait for space on a full disk, instead of failing. A compaction that
/// finds no space is aborted (`storage/store/rocksdb_merges.hpp`).
///
/// RocksDB cannot repeat an append of which a part was written. So the space is allocated
/// first, which can be repeated. On a file system without `fallocate`, a full disk still ends
/// the node.
#pragma once

#include "storage/space/posix_ballast.hpp"

#include <memory>

namespace rocksdb {
class Env;
} // namespace rocksdb

namespace troupe::storage {

/// Returns such an environment. `spare`, a file that shrinks to free space, must outlive it.
[[nodiscard]] std::shared_ptr<rocksdb::Env> make_waiting_env(ballast& spare);

} // namespace troupe::storage
