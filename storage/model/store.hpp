/// The interface of a store: the key-value database to which a replica applies its Raft log. A
/// *row* is a stored value, the *master* is Raft's leader, and an *epoch* is a term.
/// Only committed records are applied, on the master too, so nothing is ever undone. `apply` need
/// not be durable, because the shard's log has the records. But after a crash the store must have
/// the state after some applied batch, with the position of that batch.
#pragma once

#include "storage/model/dedup.hpp"
#include "storage/model/epoch_history.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/model/families.hpp"
#include "storage/model/hard_state.hpp"
#include "storage/model/receipt_keys.hpp"
#include "storage/model/slot_ownership.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::storage {

/// Committed records in their order, and their changes to the deduplication table.
/// Written atomically.
struct apply_batch {
  std::vector<record_ptr> records;
  dedup_changes dedup;

  [[nodiscard]] position last() const { return records.back()->at; }
};

/// Returns the size of its records, as `bytes_of` counts them.
[[nodiscard]] inline std::size_t bytes_of(const apply_batch& x) {
  auto result = std::size_t{0};
  for (const auto& record : x.records)
    result += bytes_of(*record);
  return result;
}

/// What a store knows when it is opened.
struct applied_state {
  position at;          ///< {0, 0} if nothing was applied.
  shard_config config;  ///< The shard's members and settings as of `at`.
  slot_ownership slots; ///< The hash slots that the shard owns.
  dedup_table dedup;    ///< Executed requests and their replies, for retries.

  /// The first record of each epoch up to `at`, ascending. The oldest ones may be missing.
  std::vector<epoch_start> epochs{};
};

/// A copy of a store, as files in a directory of its own.
///
/// Files whose names end with ".sst" never change. If two copies of one database have such
/// files with the same name and size, the files are equal.
struct store_copy {
  position at;          ///< It has everything that was applied up to here.
  std::string database; ///< The unique id of the database that was copied.
  std::string path{}; ///< Its directory, for the operating system. Empty in simulations.
};

/// Rows that have expired. A *family* is the set of a row's dependent rows, such as hash fields. A
/// *receipt* is a stored reply that deduplicates calls, and so must outlive its expiry time.
struct expired_rows {
  lsn as_of; ///< The last record that was applied when they were found.
  std::vector<row_place> rows;
  std::map<row_place, std::string> families{}; ///< Family ids of the rows that own one.
  std::uint64_t wall_ms = 0;                   ///< The time of day of the search.
  bool has_more = false;                       ///< The search has ended at its limit.
  std::map<row_place, std::string> receipts{}; ///< The values of rows that are receipts.

  void add(row_place which, const row& value) {
    if (const auto family = family_of(value); !family.empty())
      families.emplace(which, family);
    if (is_expiring_receipt(which, value))
      receipts.emplace(which, value.bytes);
    rows.push_back(std::move(which));
  }
};

/// Returned by `store::next_expiry_ms` if no row expires.
inline constexpr auto no_expiry = std::numeric_limits<std::uint64_t>::max();

/// A file that a store has written, and never changes.
struct store_file {
  std::string path;
  std::uint64_t bytes = 0;

  friend bool operator==(const store_file&, const store_file&) = default;
};

/// Any thread may read or call `flush` or `copy_to` at any time. All other functions are
/// called by one thread at a time.
class store : public row_view {
public:
  /// Reads rows, faster than one by one, in the order of `places`. Stops after the row that brings
  /// the total to `bytes_max`. Not a snapshot: the rows may come from different batches.
  [[nodiscard]] virtual std::vector<std::optional<row>>
  get_many(std::span<const row_place> places, std::size_t bytes_max) const {
    auto result = std::vector<std::optional<row>>{};
    for (auto bytes = std::size_t{0}; const auto& x : places) {
      result.push_back(get(x.in, x.key));
      bytes += result.back() ? result.back()->bytes.size() : 0;
      if (bytes >= bytes_max)
        break;
    }
    return result;
  }

  /// Returns the present rows. Later batches do not change them. The store must outlive
  /// the snapshot.
  [[nodiscard]] virtual std::unique_ptr<row_view> snapshot() const = 0;

  /// Reads the metadata as of the last applied batch, or of the last one that survived a crash.
  [[nodiscard]] virtual expected<applied_state> load() = 0;

  /// Applies a batch. Readers see all of it or nothing.
  /// @pre its first record follows the last one applied.
  [[nodiscard]] virtual error apply(const apply_batch& batch) = 0;

  /// Returns a time before which no row expires, in milliseconds since 1970. O(1).
  [[nodiscard]] virtual std::uint64_t next_expiry_ms() const = 0;

  /// Returns rows that have expired at `wall_ms`, the earliest first.
  ///
  /// The store has an index of the expiry times that rows were written with. This call reads and
  /// returns `count_max` rows at most. It removes entries whose row was overwritten or deleted
  /// since. An expired row is returned again by later calls until it is deleted.
  [[nodiscard]] virtual expected<expired_rows>
  find_expired(std::uint64_t wall_ms, std::size_t count_max) = 0;

  /// Makes all applied batches durable, and returns the position of the last one.
  [[nodiscard]] virtual expected<position> flush() = 0;

  /// Returns the memory of the changes for which no flush has begun. O(1).
  [[nodiscard]] virtual std::size_t buffered_bytes() const { return 0; }

  /// Whether `compact` would free a large part of the files. Any thread may call it.
  [[nodiscard]] virtual bool has_much_garbage() const { return false; }

  /// Frees the space of deleted and overwritten rows, one step per call. Returns the cursor to pass
  /// as the next `from`: empty at the start, and when done. Any thread may call it.
  [[nodiscard]] virtual expected<std::string> compact(const std::string& /*from*/) {
    return std::string{};
  }

  /// Copies the store into the new directory `name` beside its own. Files are linked if
  /// possible, so the copy needs little space while the store does not change.
  [[nodiscard]] virtual expected<store_copy> copy_to(const std::string& name) = 0;

  /// Returns a function that hashes the present rows. Later batches do not change its
  /// result. Replicas that have applied the same records have the same rows. It reads
  /// everything, and any thread may call it as long as the store exists.
  [[nodiscard]] virtual std::function<std::uint64_t()> digest_of_now() const = 0;

  /// Returns the present files with rows. Any thread may call it.
  [[nodiscard]] virtual std::vector<store_file> files() const { return {}; }

  /// Reads one of `files()` and compares its checksums. Fails with `ec::corrupt` if it is
  /// damaged. Does nothing if the store has removed it. Any thread may call it.
  [[nodiscard]] virtual error check_file(const store_file&) const { return {}; }

  /// Returns how far the merges of files are behind: 0 while they keep up, which is cheap to find
  /// out, and 1 when `flush` must wait for them. The caller should slow down in between.
  [[nodiscard]] virtual double merge_debt() const { return 0; }
};

/// Forwards reads to a replica's current store, which `show` replaces. Holds no rows itself.
class rows_in_memory final : public row_view {
public:
  /// @pre `from` outlives it.
  explicit rows_in_memory(const store& from) : from_{&from} {}

  /// Shows the rows of another store from now on. @pre `from` outlives it.
  void show(const store& from) { from_ = &from; }

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override {
    return from_->get(in, key);
  }
  [[nodiscard]] memory_read try_get(slot_space in, std::string_view key) const override {
    return from_->try_get(in, key);
  }
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override {
    from_->scan(in, from, visit);
  }

private:
  const store* from_;
};

/// Opens a store in a replica's directory. 0 is the first one: it is created if it never existed.
using store_opener = std::function<expected<std::shared_ptr<store>>(
  const std::string& directory, store_number number)>;

/// Reads all of a copy of a store (`store::copy_to`) in `directory`, and returns its position.
/// Fails with `ec::corrupt` if it is damaged. Changes nothing.
using copy_checker = std::function<expected<position>(const std::string& directory)>;

} // namespace troupe::storage
