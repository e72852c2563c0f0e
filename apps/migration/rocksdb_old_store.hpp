/// Copies a RocksDB store of release 0.1 (commit 7d9aa6a) into a store of today's format.
#pragma once

#include "apps/migration/conversion.hpp"
#include "storage/store/rocksdb_engine.hpp"

#include <functional>
#include <string>

namespace troupe::migration {

/// Creates the first store in the replica's directory `to` from the database `from`, durably,
/// and returns its position. Both are paths of the operating system. Compares all checksums
/// of `from`, and changes none of its files. Fails with `ec::corrupt` if it is damaged.
/// `go_on` is called after every few megabytes, and its error is returned.
[[nodiscard]] expected<storage::position> migrate_rocksdb_store(
  const storage::rocksdb_engine& engine, const std::string& from, const std::string& to,
  conversion& rules, const std::function<error()>& go_on);

} // namespace troupe::migration
