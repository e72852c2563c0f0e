/// Reads the rows of a *store* (a replica's database): its write buffers, over its RocksDB files.
///
/// Keys and values have the form of `storage/model/store_rows.hpp`. A read that fails notes the
/// error as the store's failure, and throws `unreadable_row`.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/store/change_buffer.hpp"
#include "storage/store/rocksdb_failure.hpp"
#include "storage/store/rocksdb_iterator.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <rocksdb/db.h>
#include <rocksdb/snapshot.h>

namespace troupe::storage {

/// A buffer, and the last of its changes that a reader sees.
struct buffer_view {
  std::shared_ptr<const change_buffer> changes{}; ///< May be null.
  change_number as_of = 0;
};

/// The open buffer, and the one that is being flushed. The files may already have the latter.
using buffer_views = std::array<buffer_view, 2>;

/// The slowest tier that a read of files may use.
enum class read_reach : std::uint8_t { block_cache, page_cache, disk };

/// A view of buffers and files. Cheap to copy. Without a snapshot, each call sees the latest files.
struct rocksdb_rows {
  rocksdb::DB* files = nullptr;
  rocksdb_failure* failure = nullptr;
  buffer_views buffers{};
  const rocksdb::Snapshot* snapshot = nullptr;

  /// Asks only the buffers.
  [[nodiscard]] buffered_value find_buffered(std::string_view key) const;

  [[nodiscard]] std::optional<row> get_row(std::string_view key) const;

  /// Reads only the files. Sets `is_cold` if the row cannot be read within `reach`. Only a read
  /// that may go to the disk throws; the others report a damaged row as cold.
  [[nodiscard]] memory_read get_stored(std::string_view key, read_reach reach) const;

  /// Receives the index of a key, and its value if it has one. Returns whether to continue.
  using value_visitor = std::function<bool(std::size_t, std::optional<std::string_view>)>;

  /// Visits the values in the order of `keys`.
  void get_many(std::span<const std::string_view> keys, const value_visitor& visit) const;

  /// Decodes a stored value; only its header unless `with_bytes`.
  [[nodiscard]] row row_of(std::string_view value, bool with_bytes = true) const;

  /// Record the store's failure, and throw `unreadable_row`.
  [[noreturn]] void give_up(const rocksdb::Status& status, const char* doing) const;
  [[noreturn]] void give_up(error why) const;
};

/// Iterates over buffers and files in key order. Seeking again is cheaper than a new iterator.
class merged_iterator : public noncopyable {
public:
  /// @pre `rows` outlives it, and has a snapshot unless no buffer can be flushed meanwhile.
  explicit merged_iterator(const rocksdb_rows& rows, rocksdb::ReadOptions how = {});
  ~merged_iterator() = default;

  /// Move to the first key from `from` on, or to the next key. False: none is left before `end`.
  /// `end` is exclusive and required: an empty one matches nothing.
  [[nodiscard]] bool seek(std::string_view from, std::string end);
  [[nodiscard]] bool next();

  /// @pre the last `seek` or `next` has returned true.
  [[nodiscard]] std::string_view key() const { return key_; }
  [[nodiscard]] std::string_view value() const { return value_; }

private:
  struct cursor {
    const buffer_view* of = nullptr;
    std::shared_ptr<const change_buffer::sorted_entries> entries{}; // Null: no buffer.
    std::size_t index = 0;
    const change_buffer::entry* at_key = nullptr; // If it stands at `key_`.

    [[nodiscard]] const change_buffer::entry* current() const {
      return entries && index < entries->size() ? (*entries)[index].what : nullptr;
    }
  };

  [[nodiscard]] bool find_least_key();
  [[nodiscard]] std::optional<std::string_view> value_at_key() const;
  void leave_key();
  [[nodiscard]] bool settle();

  const rocksdb_rows* rows_;
  std::array<cursor, 2> cursors_;
  std::string end_;
  rocksdb::Slice bound_;
  std::optional<checked_iterator> stored_;
  bool stored_is_at_key_ = false;
  std::string_view key_;
  std::string_view value_;
};

/// The rows as of one moment.
class rocksdb_snapshot final : public row_view {
public:
  /// Adds a snapshot of the files to `rows`. If a flush of their open buffer has begun meanwhile,
  /// the files may be too new: the caller must check that, and then start over with fresh `rows`.
  explicit rocksdb_snapshot(rocksdb_rows rows);

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override;
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override;
  [[nodiscard]] std::unique_ptr<row_iterator> iterate() const override;
  [[nodiscard]] row_census census(const row_span& of) const override;

  /// Hashes the rows that are equal on all replicas.
  [[nodiscard]] std::uint64_t digest() const;

  [[nodiscard]] const rocksdb_rows& rows() const { return rows_; }

private:
  rocksdb::ManagedSnapshot snapshot_;
  rocksdb_rows rows_;
};

/// Runs `work` and returns its result. Converts an `unreadable_row` exception into an error.
template <class Work>
[[nodiscard]] auto unless_unreadable(const Work& work) -> decltype(work()) {
  try {
    return work();
  } catch (const unreadable_row& failure) {
    return failure.why();
  }
}

} // namespace troupe::storage
