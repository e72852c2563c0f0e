/// The changes of applied records, as one batch for RocksDB.
#pragma once

#include "storage/model/store.hpp"
#include "storage/model/store_rows.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

namespace troupe::storage {

class rocksdb_changes {
public:
  /// Sets the options with which RocksDB writes these batches fastest.
  static void speed_up(rocksdb::Options& out);

  /// `bytes`: the expected size.
  explicit rocksdb_changes(std::size_t bytes) : batch_{bytes} {}

  /// Adds the rows that the records of `batch` change, and those of the deduplication
  /// table. To delete a family (families.hpp), it must find its rows on disk: returns the
  /// error if they cannot be read.
  [[nodiscard]] rocksdb::Status take(const apply_batch& batch, rocksdb::DB& rows);

  /// Adds one of the store's own rows.
  void put_own(const std::string& key, const std::string& value);

  /// Returns the earliest expiry time among the written rows.
  [[nodiscard]] std::uint64_t next_expiry_ms() const { return next_expiry_ms_; }

  [[nodiscard]] rocksdb::WriteBatch& batch() { return batch_; }

private:
  void take(slot_space in, const effect& x);
  void take(const dedup_changes& x);
  void put(const std::string& prefix, const effect& x);
  void remove(const std::string& key);
  void remove_range(const std::string& begin, const std::string& end);
  [[nodiscard]] rocksdb::Status remove_family(const row_place& id, rocksdb::DB& rows);

  rocksdb::WriteBatch batch_;
  std::uint64_t next_expiry_ms_ = no_expiry;
};

} // namespace troupe::storage
