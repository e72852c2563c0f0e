/// Reads and changes a stored Redis stream during one command of the Redis port.
///
/// The entries are in a `counted_tree`, a B+ tree of storage rows, under their ids. The tree's
/// header says what happens if rows are only on disk. Indexes start from 0, at the oldest entry.
/// docs/internals/formats/sorted-sets-and-streams.md has the rows.
///
/// Redis keeps entries in *nodes* of up to 100, and trims only whole nodes if XTRIM has `~`. So
/// each entry has the number of a node here. Nodes are unrelated to the pages of the tree.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/redis/values/counted_tree.hpp"
#include "router/redis/values/live_rows.hpp"
#include "router/redis/values/stream_id.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router::redis {

struct stream_group {
  std::string name;
  stream_id last_id{};            ///< The last entry delivered to the group.
  std::int64_t entries_read = -1; ///< -1: not known.
  std::uint64_t number = 0;       ///< Given by `stream_groups::add`.
};

struct stream_consumer {
  std::string name;
  std::uint64_t seen_ms = 0; ///< When the consumer was last active.
  std::uint64_t number = 0;  ///< Given by `add_consumer`.
};

/// An entry that was delivered and not acknowledged.
struct pending_entry {
  stream_id id{};
  std::uint64_t consumer = 0; ///< The owner's `stream_consumer::number`.
  std::uint64_t delivered_ms = 0;
  std::uint64_t delivery_count = 0;

  friend bool operator==(const pending_entry&, const pending_entry&) = default;
};

using pending_visitor = std::function<bool(const pending_entry&)>;

/// The consumer groups of a stream, with their consumers and pending entries. All are in one
/// `counted_tree`. Keys begin with the number of their group, so each list is a range, and its size
/// a difference of ranks.
///
/// Visitors return whether to continue. They may read the stream, but must not change it.
class stream_groups {
public:
  [[nodiscard]] std::uint64_t size() const;
  [[nodiscard]] std::optional<stream_group> find(std::string_view name) const;
  /// Visits the groups in the order of their names.
  void visit(const std::function<bool(const stream_group&)>& each) const;
  /// @pre there is no group of that name.
  stream_group add(std::string_view name, stream_id last_id, std::int64_t entries_read);
  void put(const stream_group& x); ///< Stores a changed group.
  /// Removes the group with its consumers and pending entries.
  void remove(const stream_group& x);

  [[nodiscard]] std::uint64_t consumer_count(const stream_group& of) const;
  [[nodiscard]] std::optional<stream_consumer>
  find_consumer(const stream_group& of, std::string_view name) const;
  /// Returns the name of the entry's consumer, valid until the next change.
  [[nodiscard]] std::string_view
  owner_name(const stream_group& of, const pending_entry& x) const;
  /// Visits the consumers in the order of their names.
  void visit_consumers(
    const stream_group& of,
    const std::function<bool(const stream_consumer&)>& each) const;
  /// @pre the group has no consumer of that name.
  stream_consumer
  add_consumer(const stream_group& to, std::string_view name, std::uint64_t seen_ms);
  void put_consumer(const stream_group& of, const stream_consumer& x);
  /// Removes the consumer with its pending entries.
  void remove_consumer(const stream_group& of, const stream_consumer& x);

  [[nodiscard]] std::uint64_t pending_count(const stream_group& of) const;
  [[nodiscard]] std::uint64_t
  pending_count(const stream_group& of, const stream_consumer& owner) const;
  [[nodiscard]] std::optional<pending_entry>
  find_pending(const stream_group& of, stream_id id) const;
  /// Returns the group's highest pending id; 0-0 if there is none.
  [[nodiscard]] stream_id last_pending(const stream_group& of) const;
  /// Visits the pending entries in the order of their ids, from `first` on.
  void visit_pending(
    const stream_group& of, stream_id first, const pending_visitor& each) const;
  void visit_pending(
    const stream_group& of, const stream_consumer& owner, stream_id first,
    const pending_visitor& each) const;
  /// Adds or replaces a pending entry.
  void put_pending(const stream_group& of, const pending_entry& x);
  /// Returns whether there was such an entry.
  bool remove_pending(const stream_group& of, stream_id id);

private:
  friend class stored_stream;

  stream_groups(tree_family& family, std::string_view root, std::uint64_t last_number)
      : tree_{family, "g", root}, last_number_{last_number} {}

  /// Returns how many keys are less than `prefix`, or begin with it.
  [[nodiscard]] std::uint64_t rank_behind(std::string prefix) const;
  [[nodiscard]] std::uint64_t count(const std::string& prefix) const;
  void visit_from(
    const std::string& prefix, std::string_view rest, const tree_visitor& each) const;
  void remove_all(const std::string& prefix);

  counted_tree tree_;
  std::uint64_t last_number_; // Numbers both groups and consumers.
};

/// An entry's fields: name, value, name, value, ...
using stream_fields = std::span<const std::string_view>;

/// What a stream remembers of entries that it may no longer have.
struct stream_history {
  stream_id last_id{};
  stream_id max_deleted_id{};
  std::uint64_t entries_added = 0;
};

/// Returns whether to continue. It may read the stream, but must not change it.
using entry_visitor = std::function<bool(stream_id id, stream_fields fields)>;

class stored_stream : public noncopyable {
public:
  /// Looks the key up. `rows` and `key` must outlive this object.
  stored_stream(live_rows& rows, std::string_view key);

  /// Whether the key has another Redis type. Then no other function may be called.
  [[nodiscard]] bool is_other() const { return is_other_; }
  /// A stream without entries can exist.
  [[nodiscard]] bool exists() const { return exists_; }
  [[nodiscard]] std::uint64_t size() const { return entries_.size(); }

  [[nodiscard]] const stream_history& history() const { return history_; }
  void set_history(const stream_history& x) { history_ = x; }

  /// These return 0-0 if there is no such entry.
  [[nodiscard]] stream_id id_at(std::uint64_t index) const;
  [[nodiscard]] stream_id first_id() const { return id_at(0); }

  [[nodiscard]] std::optional<std::uint64_t> index_of(stream_id id) const;
  [[nodiscard]] std::uint64_t count_below(stream_id id) const;
  [[nodiscard]] std::uint64_t count_up_to(stream_id id) const;

  /// Visits the indexes from `from` to before `to`.
  void visit(
    std::uint64_t from, std::uint64_t to, tree_direction direction,
    const entry_visitor& each) const;

  /// Visits the entries from the one with index `first` on, in ascending order.
  void visit(std::uint64_t first, const entry_visitor& each) const {
    visit(first, size(), tree_direction::forward, each);
  }

  /// Returns the index of the first entry in the node of entry `index`; `size()` for `size()`.
  [[nodiscard]] std::uint64_t start_of_node(std::uint64_t index) const;

  /// Counts the nodes, including those in the middle that have lost all their entries.
  [[nodiscard]] std::uint64_t node_count() const;

  /// Appends an entry, and advances `last_id` and `entries_added`.
  /// @pre `id` is above that of the last entry.
  void append(stream_id id, stream_fields fields);

  /// Removes an entry, and advances `max_deleted_id`. Returns whether there was such an entry.
  bool remove(stream_id id);

  /// Removes `count` entries. Cost: O(count), or O(remaining data) if `is_faster_to_rebuild`.
  /// @pre `count <= size()`
  void remove_oldest(std::uint64_t count);
  [[nodiscard]] bool is_faster_to_rebuild(std::uint64_t removed_count) const;

  [[nodiscard]] stream_groups& groups() { return groups_; }
  [[nodiscard]] const stream_groups& groups() const { return groups_; }

  /// Writes the row of the key, which keeps its expiry. Call it after the last change. It
  /// also creates a stream without entries.
  void save();

private:
  /// The node that gets new entries. Its sums include entries that were deleted.
  struct open_node {
    std::uint64_t number = 0;
    std::uint64_t entry_count = 0;
    std::uint64_t bytes = 0;
  };
  struct head;

  stored_stream(live_rows& rows, std::string_view key, const head& found);
  [[nodiscard]] static head read_head(const std::optional<storage::row_ref>& found);
  [[nodiscard]] std::optional<std::uint64_t> node_at(std::uint64_t index) const;
  void begin_node() { node_ = {node_.number + 1}; }

  std::string_view key_;
  bool is_other_;
  bool exists_;
  std::uint64_t expire_at_ms_;
  stream_history history_;
  open_node node_;
  tree_family family_;
  counted_tree entries_;
  stream_groups groups_;
};

} // namespace troupe::router::redis
