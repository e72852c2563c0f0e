/// The rows of a slot during one evaluation: a command, a transaction or a script. Hides
/// expired rows, and shows the changes that were made so far.
///
/// Finding an expired row adds its deletion to the changes. So does deleting or replacing a
/// row that owns a family (`storage/model/families.hpp`), with the end of the family. Keys must
/// live until `end_command`.
///
/// Reading copies nothing. The row of a key stays valid until `end_command`, even if the key is
/// put or removed; only `revise` changes it in place. A part is valid until its next change.
#pragma once

#include "router/redis/values/database.hpp"
#include "router/redis/values/notes.hpp"
#include "storage/model/evaluator.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// How a command stores what it writes.
struct write_forms {
  std::uint64_t hash_seed = 0;          ///< See `string_evaluator_config`.
  std::size_t small_hash_bytes_max = 0; ///< 0: every hash is a family.
  bool writes_owners = false;           ///< Each change of a family writes its owner.
  std::uint16_t noted_events = 0;       ///< See `note_reader::wanted_events`.
};

class live_rows {
public:
  live_rows(
    const storage::row_view& stored, slot in, std::uint64_t wall_ms,
    const write_forms& forms = {}, const database_terms& database = {})
      : stored_{&stored}, in_{in}, wall_ms_{wall_ms}, forms_{forms}, database_{database} {
  }

  [[nodiscard]] slot in() const { return in_; }
  [[nodiscard]] std::uint64_t wall_ms() const { return wall_ms_; }
  [[nodiscard]] const write_forms& forms() const { return forms_; }
  [[nodiscard]] const database_terms& database() const { return database_; }

  /// Whether a row was shown as absent because it is only on disk. The evaluation is then
  /// discarded and repeated, so a command may return at once, with any reply.
  [[nodiscard]] bool lacks_rows() const { return stored_->lacks_rows(); }

  /// Returns none if there is no such row, or if it has expired.
  [[nodiscard]] std::optional<storage::row_ref> find(std::string_view key);

  /// Deletes the row if `value` has expired already.
  void put(std::string_view key, storage::row value);

  /// Returns the row, to be changed in place.
  /// @param found what `find` has returned for the key, or the row to begin with
  [[nodiscard]] storage::row& revise(std::string_view key, const storage::row_ref& found);

  void remove(std::string_view key) { replace(key); }

  /// Whether there are changes, including deletions of expired rows.
  [[nodiscard]] bool changed() const { return first_.has_value() || !parts_.empty(); }

  /// Returns the id of a new family. Its owner must be put as well.
  [[nodiscard]] std::string add_family();

  // The rows of families, by their whole keys. They do not expire.
  [[nodiscard]] std::optional<std::string_view> find_part(std::string_view key) const;
  void put_part(std::string key, std::string bytes);
  void remove_part(std::string key);

  /// Like `put_part`, for a row that `find_part` has returned. The log gets only the difference.
  void revise_part(std::string key, std::string bytes);

  /// See `storage::row_prefetcher`. Does nothing for a view that cannot prefetch.
  void prefetch_parts(
    std::string_view prefix, std::span<const std::string_view> suffixes) const;

  /// Makes a keyspace notification, if any client may want it.
  void notify(event_class of, std::string_view event, std::string_view key) {
    if ((forms_.noted_events & static_cast<std::uint16_t>(of)) != 0)
      add_note({note_kind::event, database_.id, key, event, of});
  }

  /// A changed list, sorted set or stream gets a `note_kind::ready` without this.
  void add_note(const note& x) { put_note(notes_, x); }

  /// For WATCH: differs after each change of the key. In the spread database it is the same
  /// again if an absent key was created and then deleted.
  [[nodiscard]] std::uint64_t watch_version(std::string_view key);

  /// Whether the database exceeds its budget, although keys were evicted as far as possible.
  [[nodiscard]] bool is_full() const;

  /// `undo` takes back all changes and notes since the last `mark`. Both take time only for what
  /// has changed in between. Call them between commands.
  void mark();
  void undo();

  /// Takes back all changes and notes of the evaluation.
  void discard();

  /// Grows by its size and 64 for each row or part that is read or written, also again.
  [[nodiscard]] std::size_t work() const;

  /// The same for those that are written, less what was taken back.
  [[nodiscard]] std::size_t changed_bytes() const;

  /// Call it after each command of a transaction or script.
  void end_command();

  /// Returns the changes, without a reply. Call it once, at the end.
  [[nodiscard]] storage::evaluation take_changes();

private:
  using family_ids = std::set<std::string_view>;

  /// What has become of the row of a key.
  struct key_change {
    std::optional<storage::row> value{};
    /// The family of the stored row, if that was read; empty if it owns none.
    std::optional<std::string_view> stored_family{};
    bool may_be_patch = false;
  };
  using key_changes = std::map<std::string, key_change, std::less<>>;

  struct first_change {
    std::string key;
    key_change what{};
    bool is_replaced = false; // `later_` has the key then.
  };

  struct part_change {
    std::optional<std::string> bytes{};
    bool may_be_patch = false;
  };

  [[nodiscard]] bool has_expired(std::uint64_t expire_at_ms) const {
    return expire_at_ms != 0 && expire_at_ms <= wall_ms_;
  }
  [[nodiscard]] key_change* find_change(std::string_view key);
  /// Returns a change without a value. An earlier one keeps its bytes until `end_command`.
  key_change& replace(std::string_view key);
  template <class Visit>
  void for_each_change(Visit visit);
  [[nodiscard]] family_ids ended_families();
  [[nodiscard]] std::string_view stored_family(std::string_view key) const;

  const storage::row_view* stored_;
  slot in_;
  std::uint64_t wall_ms_;
  write_forms forms_;
  database_terms database_;
  mutable storage::row_copies copies_;

  std::optional<first_change> first_; // Most commands change one key.
  key_changes later_;
  std::vector<key_changes::node_type> replaced_;
  std::map<std::string, part_change, std::less<>> parts_;
  std::set<std::string, std::less<>> added_families_;
  std::string notes_;

  // The last stored row that was looked for.
  std::optional<std::string_view> last_key_;
  std::optional<storage::row_ref> last_found_;
};

} // namespace troupe::router
