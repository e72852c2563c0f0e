/// The view through which one *evaluation* (a Redis command, transaction or script) reads and
/// writes its database. It buffers changes to *rows*, the stored records, until `take_changes`.
///
/// A large value keeps its elements in further rows, its *parts*, which form a *family*
/// (`storage/model/families.hpp`). Deleting or replacing the key's row, the *owner*, deletes the
/// family. Finding an expired row deletes it. Keys are as clients name them, and must live until
/// `end_command`. Database 0 is *spread* over all slots; for the others, see `slot_database`.
///
/// Reading copies nothing. The row of a key stays valid until `end_command`, even if the key is
/// put or removed; only `revise` changes it in place. A part is valid until its next change.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/redis/values/changed_rows.hpp"
#include "router/redis/values/database.hpp"
#include "router/redis/values/database_statistics.hpp"
#include "router/redis/values/notes.hpp"
#include "router/redis/values/slot_database.hpp"
#include "storage/model/evaluator.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router::redis {

class lease_hints;
class recent_uses;

/// The options of an evaluation: how it stores values, and whom it notifies.
struct write_forms {
  std::uint64_t hash_seed = 0;           ///< Secret seed of stored hash tables.
  std::size_t small_hash_bytes_max = 0;  ///< 0: every hash is a family.
  bool writes_owners = false;            ///< Each change of a family writes its owner.
  std::uint16_t noted_events = 0;        ///< The `event_class` bits to notify.
  const lease_hints* leases = nullptr;   ///< Keys with a GETLEASE; null: none.
  recent_uses* uses = nullptr;           ///< Use counts for LRU and LFU, or null.
  const awaited_keys* awaited = nullptr; ///< Keys of blocked clients; null: none.
};

class live_rows : public noncopyable {
public:
  live_rows(
    const storage::row_view& stored, slot in, std::uint64_t wall_ms,
    const write_forms& forms = {}, const database_terms& database = {})
      : rows_{stored, in}, wall_ms_{wall_ms}, forms_{forms}, database_{database} {}

  /// Returns the same rows without the changes, to try a command.
  [[nodiscard]] live_rows scratch() const;

  [[nodiscard]] slot in() const { return rows_.in(); }
  [[nodiscard]] std::uint64_t wall_ms() const { return wall_ms_; }
  [[nodiscard]] const write_forms& forms() const { return forms_; }
  [[nodiscard]] const database_terms& database() const { return database_; }

  /// Whether a row was shown as absent because it is only on disk. The evaluation is then
  /// discarded and repeated, so a command may return at once, with any reply.
  [[nodiscard]] bool lacks_rows() const { return rows_.stored().lacks_rows(); }

  /// Whether the evaluation's time limit allows a step that takes `ahead`.
  [[nodiscard]] bool has_time(duration ahead) const {
    return rows_.stored().has_time(ahead);
  }

  /// Returns none if there is no such row, or if it has expired. In a read, it counts as a hit
  /// or miss, and as a use of the key.
  [[nodiscard]] std::optional<storage::row_ref> find(std::string_view key);

  /// Like `find`, but counts nothing.
  [[nodiscard]] std::optional<storage::row_ref> peek(std::string_view key);

  /// Writes the row, or deletes it if `value` has expired already.
  void put(std::string_view key, storage::row value);

  /// Returns the row, to be changed in place.
  /// @param found what `find` has returned for the key, or the row to begin with
  [[nodiscard]] storage::row& revise(std::string_view key, const storage::row_ref& found);

  void remove(std::string_view key) { rows_.remove(row_to_change(key)); }

  /// Whether there are changes, including deletions of expired rows.
  [[nodiscard]] bool changed() const { return rows_.changed(); }

  /// Returns the id of a new family. Its owner must be put as well.
  [[nodiscard]] std::string add_family() { return rows_.add_family(); }

  // The rows of families, by their whole keys. They do not expire. The key that is the id and
  // two bytes 0xff is reserved.
  [[nodiscard]] std::optional<std::string_view> find_part(std::string_view key) const {
    return rows_.find_part(key);
  }
  void put_part(std::string key, std::string bytes) {
    rows_.put_part(std::move(key), std::move(bytes));
  }
  void remove_part(std::string key) { rows_.remove_part(std::move(key)); }

  /// Like `put_part`, for a row that does not exist. Nobody then looks for it in the store.
  void add_part(std::string key, std::string bytes) {
    rows_.add_part(std::move(key), std::move(bytes));
  }

  /// Like `put_part`, for a row that `find_part` has returned. The log gets only the difference.
  void revise_part(std::string key, std::string bytes) {
    rows_.revise_part(std::move(key), std::move(bytes));
  }

  /// Announces reads of the parts `prefix + suffix`. Does nothing if `stored` cannot prefetch.
  void prefetch_parts(
    std::string_view prefix, std::span<const std::string_view> suffixes) const {
    rows_.prefetch(storage::space::fields, prefix, suffixes);
  }

  /// Announces reads of these keys.
  void prefetch_keys(std::span<const std::string_view> keys);

  /// Prefetches a row that is about to be revised, with the rows that this changes as well.
  void prefetch_for_revision(std::string_view key) const;

  // Auxiliary rows (`space::app`) such as leases, even expired ones. `maxmemory` ignores them.
  [[nodiscard]] std::optional<storage::row_ref> find_side(std::string_view key) const {
    return rows_.find_side(key);
  }
  void put_side(std::string key, storage::row value) {
    rows_.change_side(std::move(key), std::move(value));
  }
  void remove_side(std::string key) { rows_.change_side(std::move(key), std::nullopt); }

  /// Makes a keyspace notification, if any client may want it.
  void notify(event_class of, std::string_view event, std::string_view key) {
    if (is_noted(of))
      add_note({note_kind::event, database_.id, key, event, of});
    if (forms_.awaited != nullptr)
      tell_waiters(of, event, key);
  }

  /// The part of `notify` that is for blocked clients.
  void tell_waiters(event_class of, std::string_view event, std::string_view key);

  /// Queues a *note*: a message or wake-up. Changed lists, sorted sets and streams wake by default.
  void add_note(const note& x) { put_note(notes_, x); }
  [[nodiscard]] std::size_t note_bytes() const { return notes_.size(); }

  /// For WATCH: differs after each change of the key. In the spread database it is the same
  /// again if an absent key was created and then deleted.
  [[nodiscard]] std::uint64_t watch_version(std::string_view key);

  /// Whether the database exceeds `maxmemory`, although keys were evicted as far as possible.
  [[nodiscard]] bool is_full() const { return is_full_; }
  void set_full(bool x) { is_full_ = x; }

  /// `undo` takes back all changes and notes since the last `mark`. Both take time only for what
  /// has changed in between. Call them between commands.
  void mark();
  void undo();

  /// Takes back all changes and notes of the evaluation.
  void discard();

  /// The cost so far: each read or write of a row or part adds its size plus 64.
  [[nodiscard]] std::size_t work() const { return rows_.work(); }

  /// Adds the cost of computing: about 256 for each microsecond. Call it before a long step, so
  /// that the step does not begin on an event loop.
  void add_work(std::size_t bytes) { rows_.add_work(bytes); }

  /// Like `work`, for the rows that are written, less what was taken back.
  [[nodiscard]] std::size_t changed_bytes() const { return rows_.changed_bytes(); }

  // For commands on a whole database:

  /// Returns the database's key index and counts. Not for the spread database.
  [[nodiscard]] slot_database& in_one_slot();

  [[nodiscard]] bool has_expired(std::uint64_t expire_at_ms) const {
    return expire_at_ms != 0 && expire_at_ms <= wall_ms_;
  }
  [[nodiscard]] std::optional<storage::row_ref> find_even_expired(std::string_view key) {
    return rows_.find(database_.is_spread() ? key : in_one_slot().row_of(key));
  }

  /// These delete a key, with a notification and a count.
  void expire(std::string_view key);
  void evict(std::string_view key);

  /// Deletes an expired row, or does the deferred work for which that row is a timer. If that work
  /// is eviction, returns the settings with which the caller must call `make_room`.
  /// @param row as the store names it
  [[nodiscard]] std::optional<database_terms> expire_row(std::string_view row);

  /// Says whether the next calls of `find` are those of a read.
  void set_reading(bool x) { is_reading_ = x; }
  [[nodiscard]] bool is_reading() const { return is_reading_; }
  [[nodiscard]] const key_counts& counts() const { return counts_; }

  /// Call it after each command of a transaction or script.
  void end_command() { rows_.end_command(); }

  /// Returns the changes, without a reply. Call it once, at the end.
  [[nodiscard]] storage::evaluation take_changes();

private:
  [[nodiscard]] bool is_noted(event_class of) const {
    return (forms_.noted_events & static_cast<std::uint16_t>(of)) != 0;
  }
  [[nodiscard]] std::string_view row_to_change(std::string_view key) {
    return database_.is_spread() ? key : in_one_slot().row_to_change(key);
  }
  void before_write(std::string_view key);
  void note_use(std::string_view key);
  void wake_waiters(std::string_view key, const storage::row& value);

  changed_rows rows_;
  std::uint64_t wall_ms_;
  write_forms forms_;
  database_terms database_;
  std::optional<slot_database> one_slot_; // From its first use on.
  std::string notes_;
  key_counts counts_;
  bool is_reading_ = false;
  bool is_full_ = false;

  // At the last mark.
  std::size_t marked_note_bytes_ = 0;
  std::uint64_t marked_expired_ = 0;
};

} // namespace troupe::router::redis
