/// The write buffer of a Redis command, transaction or script: overlays its changes on the stored
/// *rows* (key-value records) of one hash slot. A large value keeps its elements in further rows,
/// its *family*. Deleting or replacing the key's row deletes them (`storage/model/families.hpp`).
#pragma once

#include "storage/model/evaluator.hpp"

#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// Aborts an *evaluation* (one run of a command, transaction or script) when
/// `storage::row_view::has_time` returns false. Any access to a row may throw it.
struct out_of_time : std::exception {};

class changed_rows {
public:
  changed_rows(const storage::row_view& stored, slot in) : stored_{&stored}, in_{in} {}

  [[nodiscard]] const storage::row_view& stored() const { return *stored_; }
  [[nodiscard]] slot in() const { return in_; }

  // The rows of Redis keys (`space::keys`).

  /// Returns the current row of `key`, if any. `key` must live until the next `find`, `forget_key`
  /// or `end_command`: a change of that row then needs no second read.
  [[nodiscard]] std::optional<storage::row_ref> find(std::string_view key);
  void forget_key() { last_key_.reset(); }

  /// Like `find`, but `key` need not live on.
  [[nodiscard]] std::optional<storage::row_ref> peek(std::string_view key);

  /// Returns the row as it was before the evaluation.
  [[nodiscard]] std::optional<storage::row_ref> original(std::string_view key) const {
    return stored_->read(in_, key, copies_);
  }

  void put(std::string_view key, storage::row&& value);
  /// Returns the row for a change in place, starting from `found`, the result of `find`.
  [[nodiscard]] storage::row& revise(std::string_view key, const storage::row_ref& found);
  void remove(std::string_view key);

  /// Like `remove`, but never reads the row.
  /// @pre the stored row owns no family.
  void remove_unread(std::string_view key);

  /// Calls `visit(key, value)` for each changed row; `value` is none for a deleted one.
  template <class Visit>
  void for_each_value(Visit visit) {
    for_each_change(
      [&](const std::string& key, const key_change& x) { visit(key, x.value); });
  }

  // *Parts*: the rows of families. `add_part` is a put of a row known to be new; `revise_part` is a
  // put of a row that was found, and logs only the difference. A part's key is its family's id plus
  // a suffix. A key's row owns the family if it has an owner's type and begins with that id.

  [[nodiscard]] std::string add_family(); ///< Returns the id of a new family.
  [[nodiscard]] std::optional<std::string_view> find_part(std::string_view key) const;
  [[nodiscard]] std::optional<std::string_view> original_part(std::string_view key) const;
  void put_part(std::string key, std::string bytes);
  void add_part(std::string key, std::string bytes);
  void revise_part(std::string key, std::string bytes);
  void remove_part(std::string key);

  /// Returns the bytes that the changes add to a family; each row has an overhead of `row_bytes`.
  /// Only deleted rows are loaded from disk; other rows that are only on disk count as new.
  [[nodiscard]] std::int64_t
  growth_of(std::string_view family, std::size_t row_bytes) const;

  /// Announces reads of the rows `prefix + suffix`. Does nothing if `stored` cannot prefetch.
  void prefetch(
    storage::space in, std::string_view prefix,
    std::span<const std::string_view> suffixes) const;

  // *Side rows*: auxiliary rows (`space::app`), such as cache leases. A `value` of none deletes.

  [[nodiscard]] std::optional<storage::row_ref> find_side(std::string_view key) const;
  void change_side(std::string key, std::optional<storage::row> value);

  [[nodiscard]] bool changed() const {
    return first_.has_value() || !parts_.empty() || !sides_.empty();
  }

  // The cost so far: bytes read and written plus `add_work`; `changed_bytes` counts only writes.
  [[nodiscard]] std::size_t work() const { return work_; }
  void add_work(std::size_t bytes);
  [[nodiscard]] std::size_t changed_bytes() const { return changed_bytes_; }
  void mark();        ///< Sets the only savepoint, replacing the previous one.
  void undo();        ///< Rolls back to the savepoint; without one, to the start.
  void discard();     ///< Rolls back all changes.
  void end_command(); ///< Call it after each command; invalidates returned rows.

  /// Returns the puts and deletes for the shard's log. Call it once, at the end.
  [[nodiscard]] storage::evaluation take_changes();

private:
  static constexpr auto work_between_looks = std::size_t{32} << 10;

  using family_ids = std::set<std::string_view>;
  /// The order of bytes. The ids of families decide most comparisons, without a call of `memcmp`.
  struct key_order {
    using is_transparent = void;
    bool operator()(std::string_view a, std::string_view b) const;
  };

  template <class T>
  using by_key = std::map<std::string, T, key_order>;

  /// What has become of the row of a key.
  struct key_change {
    std::optional<storage::row> value{};
    /// The family of the stored row, if that was read; empty if it owns none.
    std::optional<std::string_view> stored_family{};
    bool may_be_patch = false;
  };

  struct first_change {
    std::string key;
    key_change what{};
    bool is_replaced = false; // Then only `later_` may have the key.
  };

  struct part_change {
    std::optional<std::string> bytes{};
    bool may_be_patch = false;
    bool is_added = false; ///< The row is known not to be stored.
  };
  using side_change = std::optional<storage::row>;

  /// The changes at the last mark, of the rows that have changed since. None: there was none.
  struct undo_log {
    by_key<std::optional<key_change>> keys;
    by_key<std::optional<part_change>> parts;
    by_key<std::optional<side_change>> sides;
    std::vector<std::string> families;
    std::size_t changed_bytes = 0;
  };

  [[nodiscard]] key_change* find_change(std::string_view key);
  /// Returns a change without a value. An earlier one keeps its bytes until `end_command`.
  key_change& replace(std::string_view key);
  void remember_key(std::string_view key);
  void before_part_changes(const std::string& key, std::size_t bytes);
  void count_read(std::size_t bytes) const;
  void count_write(std::size_t bytes);
  void look_at_time(duration ahead) const;

  template <class Visit>
  void for_each_change(Visit visit) {
    if (first_ && !first_->is_replaced)
      visit(first_->key, first_->what);
    for (auto& [key, change] : later_)
      visit(key, change);
  }
  [[nodiscard]] family_ids ended_families();
  [[nodiscard]] std::string_view stored_family(std::string_view key) const;

  const storage::row_view* stored_;
  mutable std::optional<const storage::row_prefetcher*>
    prefetcher_; // From its first use on.
  slot in_;
  mutable storage::row_copies copies_;

  std::optional<first_change> first_; // Most commands change one key.
  by_key<key_change> later_;
  std::vector<by_key<key_change>::node_type> replaced_;
  by_key<part_change> parts_;
  by_key<side_change> sides_;
  std::set<std::string, std::less<>> added_families_;
  std::unique_ptr<undo_log> undo_; // Null if nothing had changed at the last mark.
  mutable std::size_t work_ = 0;
  mutable std::size_t next_look_ = work_between_looks;
  std::size_t changed_bytes_ = 0;

  // The last row that `revise` has returned in this command, and its size then.
  const std::optional<storage::row>* revised_ = nullptr;
  std::size_t revised_bytes_ = 0;

  // The last stored row that was looked for.
  std::optional<std::string_view> last_key_;
  std::optional<storage::row_ref> last_found_;
};

} // namespace troupe::router::redis
