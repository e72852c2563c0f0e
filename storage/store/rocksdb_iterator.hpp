/// The only way to iterate over a RocksDB database. RocksDB's own iterator can skip the rows behind
/// a failed read, and report success (docs/internals/rocksdb.md).
#pragma once

#include "actors/base/error.hpp"

#include <functional>
#include <memory>
#include <string_view>

#include <rocksdb/db.h>

namespace troupe::storage {

/// After a failed read, it is never valid again, and `status` says why. Not thread-safe.
class checked_iterator {
public:
  checked_iterator(rocksdb::DB& of, const rocksdb::ReadOptions& how);

  void seek(std::string_view key);
  void seek_last(); ///< Goes to the last key within the bounds.
  void next();
  void previous();

  /// If this is false, only `status` tells the end of the rows from a failure.
  [[nodiscard]] bool is_valid() const { return failure_.ok() && rows_->Valid(); }
  [[nodiscard]] rocksdb::Status status() const {
    return failure_.ok() ? rows_->status() : failure_;
  }

  [[nodiscard]] std::string_view key() const { return rows_->key().ToStringView(); }
  [[nodiscard]] std::string_view value() const { return rows_->value().ToStringView(); }

private:
  template <class Step>
  void watching(const Step& step);

  std::unique_ptr<rocksdb::Iterator> rows_;
  rocksdb::Status failure_;
};

/// Visits the rows from `from` on and before `end`, the last one first. An empty `end` is behind
/// all keys. A census reads so, because it then begins with the rows that a short scan has missed.
[[nodiscard]] rocksdb::Status visit_backwards(
  rocksdb::DB& rows, const rocksdb::Snapshot* snapshot, std::string_view from,
  std::string_view end,
  const std::function<void(std::string_view key, std::string_view value)>& visit);

/// Visits all present rows in order, until `visit` returns an error. Fails with `ec::corrupt`
/// unless a census confirms that these were all. `snapshot` may be null if the rows cannot change.
[[nodiscard]] error visit_all_rows(
  rocksdb::DB& rows, const rocksdb::Snapshot* snapshot,
  const std::function<error(std::string_view key, std::string_view value)>& visit);

} // namespace troupe::storage
