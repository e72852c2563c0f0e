/// Writes a store's buffered changes as one sorted file, which RocksDB then takes over as a whole.
///
/// The file has the last change of each row, the applied position, and the changes of the index
/// of expiry times. So after a crash, the database has all of it or nothing.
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
  std::optional<std::string>
    first_expiry_key{};            ///< The least one that the index has got.
  std::uint64_t deleted_bytes = 0; ///< An estimate, without compression.
};

/// Blocks, also while RocksDB has too many files to merge. `expiring` has the spaces with entries
/// in the index, and gets those of the new entries.
/// @pre `to` has no buffers, `changes` has at least one change and no writer, and nobody else
/// changes the database.
[[nodiscard]] expected<flushed_buffer>
flush_buffer(const change_buffer& changes, const rocksdb_rows& to, space_set& expiring);

// Adds a table file to a database, so that the database can be opened whichever step fails.
//
// If the sync of its manifest fails, RocksDB deletes the new file, although the manifest may
// name it at the next start. So the file is kept. That start deletes it unless it is named.

/// Returns an environment for `ingest_file`, which is like `base` otherwise.
[[nodiscard]] std::shared_ptr<rocksdb::Env> make_ingestion_env(rocksdb::Env& base);

/// Moves the file into the database, durably.
/// @pre the database has the file system of `make_ingestion_env`.
[[nodiscard]] rocksdb::Status ingest_file(rocksdb::DB& into, const std::string& path);

} // namespace troupe::storage
