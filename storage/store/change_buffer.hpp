/// The memtable of a replica's database: the changes that its RocksDB files do not have yet.
///
/// Keys and values have the form of `storage/model/store_rows.hpp`. A change costs a lookup in a
/// hash table and a copy of its value. Keys are sorted only when somebody needs their order, and
/// each of them once.
///
/// One thread writes at a time. Any thread may read meanwhile, and `find` takes no lock: nothing
/// is changed once it is published, or freed before the buffer. Changes are numbered, and a
/// reader sees those up to a number of its choice. To free old versions, the store replaces the
/// buffer with a copy that lacks them.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "storage/model/record.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// Counts the changes of a buffer, from 1.
using change_number = std::uint64_t;

/// Includes changes that are not published. Only the writer may read with it.
inline constexpr auto all_changes = std::numeric_limits<change_number>::max();

/// What a buffer knows of a key.
struct buffered_value {
  bool is_known = false; ///< False: look in older buffers or the files.
  /// None: deleted. Valid as long as the buffer.
  std::optional<std::string_view> bytes{};
};

/// Whether deleting this key deletes a family: dependent rows, such as the fields of a hash.
[[nodiscard]] bool is_family_key(std::string_view key);

/// A key with its hash, so that a prefetch and the change after it compute that once.
struct hashed_key {
  hashed_key() = default;
  hashed_key(std::string_view key);
  hashed_key(const std::string& key) : hashed_key{std::string_view{key}} {}

  std::string_view text;
  std::size_t hash = 0;
};

class change_buffer : public noncopyable {
  struct version;

public:
  /// A key that was changed.
  class entry {
  public:
    [[nodiscard]] std::string_view key() const { return key_; }

  private:
    friend class change_buffer;
    std::atomic<version*> newest_ = nullptr;
    change_number last_change_ = 0; // For the writer, which then need not read `newest_`.
    std::string_view key_;
  };

  struct sorted_entry {
    std::uint32_t prefix = 0; ///< The key's first bytes, for fast comparisons.
    const entry* what = nullptr;
  };
  using sorted_entries = std::vector<sorted_entry>;

  struct expiring_entry {
    std::uint64_t at_ms = 0;
    const entry* what = nullptr;

    friend auto operator<=>(const expiring_entry&, const expiring_entry&) = default;
  };

  change_buffer();
  ~change_buffer();

  // -- for the writer

  /// Loads the entries of keys into the processor's cache, all at the same time.
  void prefetch(std::span<const hashed_key> keys) const;
  /// Loads the first `bytes` of a key's value likewise. Call it after `prefetch`.
  void prefetch_value(const hashed_key& key, std::size_t bytes) const;

  /// Sets the value to `header` followed by `bytes`. `expire_at_ms` is 0, or the time at which
  /// `take_expiry` returns the key.
  void put(
    const hashed_key& key, std::string_view header, std::string_view bytes,
    std::uint64_t expire_at_ms = 0);
  /// Like `put`, for bytes in three pieces. The first and the last may be the two ends of the key's
  /// present bytes, if its header keeps its size.
  void put_pieces(
    const hashed_key& key, std::string_view header,
    const std::array<std::string_view, 3>& pieces, std::uint64_t expire_at_ms = 0);
  void remove(const hashed_key& key);
  void drop(const slot_range& slots); ///< Deletes all rows of these hash slots.

  /// Shows all changes to readers at once.
  void publish();

  /// Removes and returns the entry with the earliest expiry time, unless that time is after
  /// `until_ms`. The key may have another value by now.
  [[nodiscard]] std::optional<expiring_entry> take_expiry(std::uint64_t until_ms);
  void add_expiry(const expiring_entry& x); ///< Puts a taken entry back.
  [[nodiscard]] std::optional<std::uint64_t> next_expiry_ms() const;

  /// Returns the buffer's memory use, including that for sorting. 0 if it has no changes.
  [[nodiscard]] std::size_t bytes() const;

  /// Whether old versions of large values take most of the memory, so that a copy is worth its cost.
  [[nodiscard]] bool is_mostly_outdated() const;

  /// Returns a copy for readers of `published()` and later changes. @pre All changes are published.
  [[nodiscard]] std::shared_ptr<change_buffer> without_old_versions() const;

  // -- for any thread

  [[nodiscard]] change_number published() const {
    return published_.load(std::memory_order_acquire);
  }

  [[nodiscard]] buffered_value find(const hashed_key& key, change_number as_of) const {
    return value_of(key.text, entry_of(key), as_of);
  }

  /// Like `find`, for a caller who has the key's entry, or knows that it has none.
  [[nodiscard]] buffered_value
  value_of(std::string_view key, const entry* found, change_number as_of) const;

  /// Returns the published keys in their order. O(1) if none was added since the last call.
  [[nodiscard]] std::shared_ptr<const sorted_entries> in_order() const;

  /// Returns the index of the first entry whose key is not less than `key`.
  [[nodiscard]] static std::size_t
  lower_bound(const sorted_entries& all, std::string_view key);

  /// Prefetches the values after `index`, for a caller that reads all values in order.
  static void prefetch_ahead(const sorted_entries& all, std::size_t index);

  [[nodiscard]] std::vector<slot_range> dropped_slots() const;

private:
  struct dropping;
  struct bucket;
  using table = std::vector<bucket>;

  /// Memory that is freed all at once.
  class arena {
  public:
    [[nodiscard]] std::byte* allocate(std::size_t bytes);
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

  private:
    struct deleter {
      void operator()(std::byte* x) const { ::operator delete(x); }
    };
    [[nodiscard]] std::byte* add_block(std::size_t bytes);

    std::vector<std::unique_ptr<std::byte, deleter>> blocks_;
    std::byte* next_ = nullptr;
    std::size_t left_ = 0;
    std::size_t bytes_ = 0;
  };

  [[nodiscard]] const entry* entry_of(const hashed_key& key) const;
  [[nodiscard]] entry& enter(const hashed_key& key);
  void grow();
  [[nodiscard]] version& next_version(entry& of, std::size_t bytes);
  [[nodiscard]] static const version* version_of(const entry* x, change_number as_of);
  [[nodiscard]] change_number
  last_range_deletion(std::string_view key, change_number as_of) const;

  // Only the writer uses these. Keys have an arena of their own, so that lookups touch little
  // memory.
  arena keys_;
  arena values_;
  std::vector<std::unique_ptr<table>> tables_; // Readers may still use the smaller ones.
  std::size_t entry_count_ = 0;
  // Estimates, which take a value to be as large as the one that has replaced it.
  std::size_t outdated_bytes_ = 0;
  std::size_t large_outdated_bytes_ = 0;
  change_number last_change_ = 0;
  sorted_entries unpublished_;
  std::vector<expiring_entry> expiries_; // A heap with the earliest first.

  std::atomic<const table*> table_ = nullptr;
  std::atomic<const dropping*> last_drop_ = nullptr;
  std::atomic<bool> ends_families_ = false;
  std::atomic<change_number> published_ = 0;

  // Two mutexes, so that the writer does not wait for a sort.
  mutable std::mutex unsorted_mutex_;
  mutable sorted_entries unsorted_;
  mutable std::mutex sorted_mutex_;
  mutable std::shared_ptr<const sorted_entries> sorted_;
};

} // namespace troupe::storage
