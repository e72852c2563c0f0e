/// Adds a table file to a database, so that the database can be opened whichever step fails.
///
/// If the sync of its manifest fails, RocksDB deletes the new file, although the manifest may
/// name it at the next start. So the file is kept. That start deletes it unless it is named.
#pragma once

#include <memory>
#include <string>

#include <rocksdb/db.h>
#include <rocksdb/env.h>

namespace troupe::storage {

/// Returns an environment for `ingest_file`, which is like `base` otherwise.
[[nodiscard]] std::shared_ptr<rocksdb::Env> make_ingestion_env(rocksdb::Env& base);

/// Moves the file into the database, durably.
/// @pre the database has the file system of `make_ingestion_env`.
[[nodiscard]] rocksdb::Status ingest_file(rocksdb::DB& into, const std::string& path);

} // namespace troupe::storage
