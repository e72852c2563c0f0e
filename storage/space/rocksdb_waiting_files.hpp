/// Lets the writes of RocksDB wait for room on a full disk, instead of failing.
///
/// RocksDB cannot repeat an append of which a part was written. So the space is allocated
/// first, which can be repeated. On a file system without `fallocate`, a full disk still ends
/// the node.
#pragma once

#include "actors/os/posix_disk.hpp"

#include <memory>

namespace rocksdb {
class Env;
} // namespace rocksdb

namespace troupe::storage {

/// Returns an environment for `rocksdb_engine`. It asks `when_full` as `posix_disk` does.
[[nodiscard]] std::shared_ptr<rocksdb::Env> make_waiting_env(room_maker when_full);

} // namespace troupe::storage
