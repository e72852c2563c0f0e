/// Reads and changes a stored Redis stream during one command.
///
/// Its entries are a `counted_tree` whose keys are their ids. The tree's header says what happens
/// if rows are only on disk. docs/internals/formats/sorted-sets-and-streams.md has the rows.
///
/// Redis keeps entries in nodes of up to 100, and trims only whole nodes if `~` allows it. So each
/// entry has the number of a node here. Nodes have nothing to do with the pages of the tree.
///
/// Indexes start from 0, at the oldest entry.
#pragma once

#include "router/redis/values/counted_tree.hpp"
#include "router/redis/values/live_rows.hpp"
#include "router/redis/values/stream_groups.hpp"
#include "router/redis/values/stream_id.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

namespace troupe::router::redis {

/// Names and values in turn.
using stream_fields = std::span<const std::string_view>;

/// What a stream remembers of entries that it may no longer have.
struct stream_history {
  stream_id last_id{};
  stream_id max_deleted_id{};
  std::uint64_t entries_added = 0;
};

/// Returns whether to continue. It may read the stream, but must not change it.
using entry_visitor = std::function<bool(stream_id id, stream_fields fields)>;

class stored_stream {
public:
  /// Looks the key up. `rows` and `key` must outlive this object.
  stored_stream(live_rows& rows, std::string_view key);
  stored_stream(const stored_stream&) = delete;
  stored_stream& operator=(const stored_stream&) = delete;

  /// Whether the key holds something else. Then no other function may be called.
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

  /// Includes nodes in the middle that have lost all their entries.
  [[nodiscard]] std::uint64_t node_count() const;

  /// Also advances `last_id` and `entries_added`.
  /// @pre `id` is above that of the last entry.
  void append(stream_id id, stream_fields fields);

  /// Also advances `max_deleted_id`. Returns whether there was such an entry.
  bool remove(stream_id id);

  /// Takes time for the entries that go, or for all that stays if `is_faster_to_rebuild`.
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
