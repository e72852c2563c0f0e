/// A store in RocksDB.
///
/// A batch of records is written as one RocksDB batch, together with the position of its
/// last record. RocksDB's own log is switched off. After a crash the store has the state
/// after some batch, and the shard's log has the records behind it
/// (docs/internals/formats/store.md, docs/internals/decisions/0002-log-as-durability.md).
/// There is only one column family, so that a flush writes all rows of the same moment.
///
/// After the first failed change, all later changes and flushes fail with the same error.
/// The caller must end the process. A read that fails throws `unreadable_row`.
#pragma once

#include "actors/base/error.hpp"
#include "storage/model/store.hpp"
#include "storage/model/store_rows.hpp"
#include "storage/store/rocksdb_failure.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <rocksdb/db.h>

namespace troupe::storage {

class rocksdb_store final : public store {
public:
  /// Opens the database `name` in `directory`. `options` say whether it may be created.
  [[nodiscard]] static expected<std::shared_ptr<rocksdb_store>>
  open(rocksdb::Options options, const std::string& directory, const std::string& name);

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override;
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override;
  [[nodiscard]] std::optional<row>
  get_from_memory(slot_space in, std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<row_view> snapshot() const override;

  [[nodiscard]] expected<applied_state> load() override;
  [[nodiscard]] error apply(const apply_batch& batch) override;
  [[nodiscard]] std::uint64_t next_expiry_ms() const override { return next_expiry_ms_; }
  [[nodiscard]] expected<expired_rows>
  find_expired(std::uint64_t wall_ms, std::size_t count_max) override;
  [[nodiscard]] expected<position> flush() override;
  [[nodiscard]] expected<std::string> compact(const std::string& from) override;
  [[nodiscard]] expected<store_copy> copy_to(const std::string& name) override;
  [[nodiscard]] std::function<std::uint64_t()> digest_of_now() const override;
  [[nodiscard]] std::vector<store_file> files() const override;
  [[nodiscard]] error check_file(const store_file& x) const override;

private:
  class moment; // A snapshot.

  rocksdb_store(
    std::string directory, std::unique_ptr<rocksdb::DB> rows,
    std::shared_ptr<rocksdb_failure> failure)
      : directory_{std::move(directory)}, failure_{std::move(failure)}, rows_{std::move(
                                                                          rows)} {}

  [[nodiscard]] std::optional<row>
  get(const rocksdb::ReadOptions& when, slot_space in, std::string_view key) const;
  void scan(
    rocksdb::ReadOptions when, slot_space in, std::string_view from,
    const row_visitor& visit) const;

  [[nodiscard]] std::uint64_t digest(rocksdb::ReadOptions when) const;
  [[nodiscard]] error load_first_rows();
  [[nodiscard]] error load_dedup(dedup_table& out) const;
  [[nodiscard]] error load_next_expiry();
  [[nodiscard]] error write(rocksdb::WriteBatch& what, const char* doing);
  /// Adds the row to `to` if it still has the expiry time `x`. Returns whether it has.
  [[nodiscard]] expected<bool> add_expired(const expiry_row& x, expired_rows& to) const;

  /// Returns the value of one of the store's own rows; empty if there is none.
  [[nodiscard]] expected<std::string> read_own(const std::string& key) const;
  [[nodiscard]] position applied() const;

  std::string directory_; // That of the replica.
  std::shared_ptr<rocksdb_failure> failure_;
  std::unique_ptr<rocksdb::DB> rows_;

  // State after the last batch. The mutex guards `applied_`, which `flush` reads in
  // another thread.
  mutable std::mutex mutex_;
  position applied_;
  shard_config config_;
  slot_book slots_;
  std::vector<epoch_start> epochs_;

  // Only the applying thread uses it. No row of kind `expiry` is before this time. A
  // search begins here, because RocksDB is slow at skipping deleted rows.
  std::uint64_t next_expiry_ms_ = no_expiry;
};

} // namespace troupe::storage
