/// The B+ tree, with access by index, that stores Redis lists, sets, sorted sets and streams. Its
/// pages are the value's *family*: further *rows* (records of the store) that are deleted with the
/// key. A tree has either keys, which are unique and ordered as bytes, or none, as in a list. An
/// object serves one command.
///
/// The root is no row. The caller stores `root()` where it likes, usually in the row of the key,
/// and must write that row after each change. A tree of up to about 1 kB without long keys or
/// values has only a root, and does not create its family.
///
/// A row that is only on disk (*lacking*) counts as absent (`live_rows::lacks_rows`). Reads then
/// miss entries or give empty values, and changes do nothing: a loop that waits for an effect must
/// check `lacks_rows`. Going on with other keys is safe, and asks for their rows in the same
/// *round*: the command runs again once the rows are loaded.
/// Source: Comer, "The Ubiquitous B-Tree", 1979; Bayer and Unterauer, "Prefix B-Trees", 1977.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/redis/values/live_rows.hpp"
#include "router/redis/values/tree_page.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// The family of one value, which is created when it is first needed. Its trees share this object.
class tree_family {
public:
  /// @param id empty if the value has no family yet
  tree_family(live_rows& rows, std::string_view id) : rows_{&rows}, id_{id} {}

  [[nodiscard]] live_rows& rows() const { return *rows_; }
  [[nodiscard]] bool exists() const { return !id_.empty(); }

  /// Empty unless the family exists. The key's row (the *owner*) must begin with this id.
  [[nodiscard]] const std::string& id() const { return id_; }

  /// Creates the family unless it exists. Returns its id.
  const std::string& ensure() {
    if (id_.empty())
      id_ = rows_->add_family();
    return id_;
  }

  /// Call it when the owner was removed, which has ended the family.
  void forget() { id_.clear(); }

private:
  live_rows* rows_;
  std::string id_;
};

class counted_tree;

/// An entry that was read. It and its bytes are valid until the tree changes or ends.
class tree_entry {
public:
  tree_entry(
    const counted_tree& tree, std::uint64_t rank, const tree_text& key,
    const tree_text& value)
      : tree_{&tree}, rank_{rank}, key_{key}, value_{value} {}

  [[nodiscard]] std::uint64_t rank() const { return rank_; }

  // These read a row if the text is long. If that is lacking, they return the start of the key,
  // and an empty value.
  [[nodiscard]] std::string_view key() const;
  [[nodiscard]] std::string_view value() const;

  // These read no row.
  /// Up to `tree_key_bytes_in_page` bytes.
  [[nodiscard]] std::string_view key_start() const { return key_.start; }
  [[nodiscard]] std::uint64_t key_size() const { return key_.size; }
  [[nodiscard]] std::uint64_t value_size() const { return value_.size; }

private:
  const counted_tree* tree_;
  std::uint64_t rank_;
  tree_text key_;
  tree_text value_;
};

/// An entry to be written.
struct tree_item {
  std::string_view key{};
  std::string_view value{};
};

enum class tree_direction : std::uint8_t { forward, backward };

/// Returns whether to continue. Must not change the tree.
using tree_visitor = std::function<bool(const tree_entry&)>;

/// A *rank* is an entry's index, from 0. The arguments of a change must not point into the tree.
class counted_tree {
public:
  /// @param family must outlive this object
  /// @param prefix of the tree's rows, behind the id of the family. No other row of the family
  ///   may begin with it.
  /// @param root what `root()` has returned; it is copied. Empty for an empty tree.
  counted_tree(tree_family& family, std::string_view prefix, std::string_view root);

  /// The encoded root; empty for an empty tree, which has no rows. No length prefix: store it last.
  [[nodiscard]] const std::string& root() const { return root_; }

  [[nodiscard]] std::uint64_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }

  // -- by rank, for all trees

  /// Returns none if `rank` is too high, or a page is lacking.
  [[nodiscard]] std::optional<tree_entry> at(std::uint64_t rank) const;

  /// Visits the ranks from `from` to before `to`, or to the end; backward, it begins at `to - 1`.
  /// It skips lacking pages, and asks for more rows in each round: for n rows, O(log n) rounds.
  void visit(
    std::uint64_t from, std::uint64_t to, tree_direction direction,
    const tree_visitor& visitor) const;

  /// Replaces a value.
  /// @pre `rank < size()`
  void replace_at(std::uint64_t rank, std::string_view value);

  /// Erases the ranks from `from` to before `to`, or to the end. Reads their pages: to delete a
  /// whole value, remove its key instead.
  void erase_range(std::uint64_t from, std::uint64_t to);
  void erase_at(std::uint64_t rank) { erase_range(rank, rank + 1); }
  void clear() { erase_range(0, size_); }

  /// @pre `ranks` ascend strictly, and are less than `size()`.
  void erase_ranks(std::span<const std::uint64_t> ranks);

  /// Makes the tree empty, and changes no row. For a tree whose family has ended.
  void forget();

  // -- for trees without keys

  /// Inserts `values`, the first of them at `rank`.
  /// @pre `rank <= size()`
  void insert_at(std::uint64_t rank, std::span<const std::string_view> values);

  // -- for trees with keys

  [[nodiscard]] std::optional<tree_entry> find(std::string_view key) const;

  /// Returns how many keys are less than `key`.
  [[nodiscard]] std::uint64_t lower_bound(std::string_view key) const;

  /// Returns how many keys are not greater than `key`.
  [[nodiscard]] std::uint64_t upper_bound(std::string_view key) const;

  /// Inserts an entry, or replaces its value. Returns whether it is new.
  bool put(std::string_view key, std::string_view value);

  /// Returns whether there was such an entry.
  bool erase(std::string_view key);

  // These rewrite each leaf once, so they are many times faster for large batches. They return
  // how many entries are new or gone. The keys must ascend strictly.
  std::uint64_t put_sorted(std::span<const tree_item> items);
  std::uint64_t erase_sorted(std::span<const tree_item> items);

private:
  friend class tree_entry;
  friend class tree_editor;
  friend class tree_path;
  friend class tree_walk;

  struct key_place {
    std::uint64_t rank = 0;
    std::optional<tree_entry> entry{};
  };

  [[nodiscard]] std::string_view root_page() const {
    return std::string_view{root_}.substr(page_at_);
  }
  [[nodiscard]] std::string key_of_row(std::uint64_t row) const;
  [[nodiscard]] std::optional<std::string_view> read_row(std::uint64_t row) const;
  [[nodiscard]] std::string_view whole(const tree_text& x) const;
  /// Like `std::string_view::compare`. Reads the row of `x` only if its start does not decide.
  [[nodiscard]] int compare(const tree_text& x, std::string_view key) const;
  [[nodiscard]] key_place place_of(std::string_view key) const;

  tree_family* family_;
  std::string prefix_;
  std::string root_;

  // What `root_` says.
  std::size_t page_at_ = 0;
  std::size_t height_ = 0; // Levels below the root.
  std::uint64_t last_row_ = 0;
  std::uint64_t size_ = 0;

  mutable std::uint64_t found_count_ = 0;   // Counts rows.
  mutable std::uint64_t lacking_count_ = 0; // Counts rows.
};

/// A value that is one tree: the row of its key has the id of the family, if any, and the root.
class tree_value : public noncopyable {
public:
  /// The types tag the key's row: `small_type` without a family, `owner_type` with one.
  /// Looks the key up. `rows` and `key` must outlive this object.
  tree_value(
    live_rows& rows, std::string_view key, std::uint8_t small_type,
    std::uint8_t owner_type);

  /// Whether the key has another type (WRONGTYPE). Then the tree is empty, and must not be changed.
  [[nodiscard]] bool is_other() const { return is_other_; }
  [[nodiscard]] std::string_view key() const { return key_; }
  [[nodiscard]] live_rows& rows() const { return family_.rows(); }

  /// Its rows have the prefix "t". Call `save` after changing the tree.
  [[nodiscard]] counted_tree& tree() { return tree_; }
  [[nodiscard]] const counted_tree& tree() const { return tree_; }
  [[nodiscard]] tree_family& family() { return family_; }
  [[nodiscard]] const tree_family& family() const { return family_; }

  /// Writes the row of the key, with its expiry. Deletes it if the tree is empty.
  void save();

  /// Deletes the key and its family, whatever the size.
  void remove();

  /// Makes the tree empty, whatever its size. The next `save` ends the former family.
  void start_over() {
    tree_.forget();
    family_.forget();
  }

private:
  tree_value(
    live_rows& rows, std::string_view key, std::uint8_t small_type,
    std::uint8_t owner_type, const std::optional<storage::row_ref>& found);

  std::string_view key_;
  std::uint8_t small_type_;
  std::uint8_t owner_type_;
  bool is_other_;
  std::uint64_t expire_at_ms_;
  tree_family family_;
  counted_tree tree_;
};

} // namespace troupe::router::redis
