/// Copies a RocksDB store of release 0.1 (commit 7d9aa6a) into a store of today's format.
#pragma once

#include "apps/migration/conversion.hpp"
#include "storage/store/rocksdb_engine.hpp"

#include <functional>
#include <string>

namespace troupe::migration {

/// Durably copies the database `from` into a new store in the replica's directory `to`, converting
/// each row with `rules`. Both are OS paths. Returns the last applied log position. Verifies all
/// checksums of `from`, changes none of its files, and fails with `ec::corrupt` if it is damaged.
/// Calls `go_on` after every few megabytes; its error aborts the copy and is returned.
[[nodiscard]] expected<storage::position> migrate_rocksdb_store(
  const storage::rocksdb_engine& engine, const std::string& from, const std::string& to,
  conversion& rules, const std::function<error()>& go_on);

} // namespace troupe::migration
