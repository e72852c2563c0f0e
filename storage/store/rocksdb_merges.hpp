/// Compacts (*merges*) a RocksDB database into its last level, in pieces that fit the free space.
///
/// A merge frees its inputs only at its end. RocksDB's `CompactRange` may take the whole database
/// as one input, because each flushed file spans from its first row to the metadata rows at the end
/// of the key range. So such files are first split (*cut*) at the boundaries of the pieces.
#pragma once

#include <cstdint>
#include <string>

#include <rocksdb/db.h>
#include <rocksdb/io_status.h>

namespace troupe::storage {

/// Returns the non-fatal status with which a file system aborts a merge for lack of space.
[[nodiscard]] rocksdb::IOStatus merge_given_up();
[[nodiscard]] bool is_merge_given_up(const rocksdb::Status& x);

/// Sets the options that let files be cut. `merge_pieces` needs a database opened with them.
void allow_cuts(rocksdb::Options& out);

struct merged_pieces {
  rocksdb::Status status{};
  std::string next{};       ///< The next `from`. Empty after the last piece.
  bool lacked_room = false; ///< Some pieces were skipped for lack of disk space.
};

/// Compacts the keys after `from` (empty at first) in the calling thread, until about 64 MiB are
/// read. `free_bytes`, the disk's free space, sizes the pieces. RocksDB's own merges pause.
/// @pre no other thread does so for this database.
[[nodiscard]] merged_pieces
merge_pieces(rocksdb::DB& files, const std::string& from, std::uint64_t free_bytes);

} // namespace troupe::storage
