/// Flushes the in-memory changes of a replica's database: one SST file for RocksDB to ingest.
///
/// The file has the last change of each row, the applied Raft log position, and the changes of the
/// index of expiry times. So after a crash, the database has all of the file or nothing.
#pragma once

#include "storage/store/change_buffer.hpp"
#include "storage/store/rocksdb_expiry.hpp"
#include "storage/store/rocksdb_rows.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <rocksdb/db.h>
#include <rocksdb/env.h>

namespace troupe::storage {

struct flushed_buffer {
  /// The smallest key that was added to the expiry index.
  std::optional<std::string> first_expiry_key{};
  std::uint64_t deleted_bytes = 0; ///< Estimated uncompressed size of the deleted rows.
};

/// Writes `changes` to the database of `to`. Blocks, also while its `merge_debt_of`
/// is 1. `expiring` has the key spaces with entries in the expiry index; new ones are added.
/// @pre `to` has no buffers, `changes` has at least one change and no writer, and nobody else
/// changes the database.
[[nodiscard]] expected<flushed_buffer>
flush_buffer(const change_buffer& changes, const rocksdb_rows& to, space_set& expiring);

/// Measures `store::merge_debt`. It is 0 on a disk below its reserve, where merges may need the
/// room that only further deletes and flushes can free.
[[nodiscard]] double merge_debt_of(rocksdb::DB& files);

// -- ingestion that leaves a database which can be opened, whichever step fails

/// Wraps `base` for `ingest_file`. If the sync of its manifest fails, RocksDB deletes the new file,
/// although the manifest may name it at the next start. This environment keeps the file; that start
/// deletes it unless it is named.
[[nodiscard]] std::shared_ptr<rocksdb::Env> make_ingestion_env(rocksdb::Env& base);

/// Moves the file into the database, durably.
/// @pre the database has the file system of `make_ingestion_env`.
[[nodiscard]] rocksdb::Status ingest_file(rocksdb::DB& into, const std::string& path);

} // namespace troupe::storage
