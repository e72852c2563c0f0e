/// The bookkeeping of a Redis database whose keys all live in one hash slot: the names of its
/// *rows* (stored records), its key index and its counts. An object serves one *evaluation*: a
/// command, transaction or script.
///
/// The rows of keys have a prefix with the *generation*. `flush` begins a new one, and leaves an
/// expired row. Each attempt to expire that row deletes a batch of the old generation instead, so
/// the cleanup survives a failover.
///
/// Reads use only the head row, which changes with the generation. So they do not wait for the
/// commit of writes to other keys. docs/internals/formats/store.md describes the rows.
#pragma once

#include "router/redis/values/changed_rows.hpp"
#include "router/redis/values/database.hpp"
#include "router/redis/values/key_index.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// A large value has a *family* of rows. The row with its id and this suffix has their total size.
inline constexpr auto family_bytes_suffix = std::string_view{"\xff\xff"};

struct listed_key {
  std::string name;
  bool expires = false;
};

struct listed_keys {
  std::vector<listed_key> keys;
  std::uint64_t next = 0; ///< The cursor at which `list` continues; 0 at the end.
};

class slot_database {
public:
  /// @param seed a secret for the hash of a new index
  slot_database(changed_rows& rows, std::uint64_t wall_ms, std::uint64_t seed);

  /// Returns the key of the row of a client's key. It is valid until the next call.
  [[nodiscard]] std::string_view row_of(std::string_view key);

  /// Like `row_of`, but also notes the key for the index. Call it before changing the row.
  [[nodiscard]] std::string_view row_to_change(std::string_view key);

  /// The inverse of `row_of`. None for other rows, including those of other generations.
  [[nodiscard]] std::optional<std::string_view> key_of(std::string_view row) const;

  /// Counts the keys. `bytes` is as before this object's changes, or 0 after `flush`.
  [[nodiscard]] database_size size();

  /// Returns about `count` keys from a position on, including those that have expired. It may
  /// return fewer, or none, although more follow. `from` is 0 at first, and then `next`.
  [[nodiscard]] listed_keys
  list(std::uint64_t from, std::size_t count, bool only_expiring);

  /// Returns how many rows of average size fit into `bytes`; at least 1.
  [[nodiscard]] std::size_t rows_in(std::size_t bytes);

  void flush(); ///< Deletes all keys, as FLUSHDB does.

  /// For WATCH: grows when the key is created, and also for one in 4096 other keys.
  [[nodiscard]] std::uint64_t creation_version(std::string_view key);

  // For evictions:

  /// Returns the bytes that a stored key counts against `maxmemory`.
  [[nodiscard]] std::uint64_t
  bytes_of(std::string_view key, const storage::row_ref& x) const;

  /// The eviction cursor (clock hand): the position for `list` at which the next sample begins.
  [[nodiscard]] std::uint64_t hand() { return counts().hand; }
  void move_hand(std::uint64_t to);

  /// The version of the last write before the evaluation.
  [[nodiscard]] std::uint64_t last_version();

  /// Drops a key from the index whose row is missing, as after an abandoned restore.
  void unlist(const listed_key& x);

  /// Schedules background eviction with these settings, by an expired row. None cancels it.
  void evict_later(const std::optional<database_terms>& terms);

  /// Handles an expired row that `flush` or `evict_later` has left. For the row of `evict_later`,
  /// returns the settings with which to evict.
  [[nodiscard]] std::optional<database_terms>
  take_expired(std::string_view row, const storage::row_ref& found);

  /// Brings the index and the numbers of keys up to date, and puts them among the changes. Call it
  /// before `changed_rows::mark`. After an `undo`, make a new object.
  void save();

  /// Like `save`, but with the count of bytes. Call it once, at the end.
  void finish();

private:
  struct head_row {
    std::string family{}; // Empty until the database has had a key.
    std::uint32_t generation = 0;
    std::uint64_t seed = 0;
  };

  struct counts_row {
    // The indexes of keys without and with an expiry.
    std::array<index_size, 2> indexes{};
    std::uint64_t bytes = 0;
    std::uint64_t hand = 0;
    bool evicts_later = false;
  };

  /// What the index says of a key.
  struct listing {
    bool exists = false;
    bool expires = false;
    bool owns_family = false;

    friend bool operator==(const listing&, const listing&) = default;
  };

  [[nodiscard]] static head_row read_head(std::string_view bytes);
  [[nodiscard]] static listing listing_of(const std::optional<storage::row_ref>& x);
  [[nodiscard]] static std::string prefix_of(std::uint32_t generation);
  [[nodiscard]] static storage::row
  row_of_head(const head_row& x, std::uint64_t expire_at_ms);
  [[nodiscard]] counts_row read_counts(const head_row& of) const;
  void write_counts(const head_row& of, const counts_row& x);
  [[nodiscard]] key_index
  index_of(const head_row& of, counts_row& sizes, bool expiring) const;
  [[nodiscard]] counts_row& counts();
  void begin_generation(std::uint32_t number);
  void update_index();
  void count_bytes();
  [[nodiscard]] std::uint64_t stored_bytes_of(std::string_view family) const;
  void sweep(std::string_view row, const head_row& old);

  changed_rows* rows_;
  std::uint64_t wall_ms_;
  std::uint64_t seed_;
  head_row head_;
  std::string prefix_;
  std::string row_; // The result of `row_of`.
  std::optional<counts_row> counts_;
  bool has_changed_ = false; // Since `save`.
  // Changed keys, as the index has them.
  std::map<std::string, listing, std::less<>> unlisted_;
};

} // namespace troupe::router::redis
