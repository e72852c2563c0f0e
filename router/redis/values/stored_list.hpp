/// Reads and changes a stored Redis list during one command. It is a B+ tree of *rows* (records). A
/// row that is only on disk looks absent; the command reruns once it is loaded (`counted_tree`).
#pragma once

#include "router/redis/values/counted_tree.hpp"
#include "router/redis/values/row_types.hpp"

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

namespace troupe::router::redis {

enum class list_end : std::uint8_t { left, right };

/// Each change writes the row of the key, and keeps its expiry. Elements that it returns are
/// valid until its next change. Use one object for a key at a time.
class stored_list {
public:
  /// Looks the key up. `rows` and `key` must outlive this object.
  stored_list(live_rows& rows, std::string_view key)
      : value_{rows, key, small_list_row, list_row} {}

  /// Whether the key has another type (WRONGTYPE). Then no other function may be called.
  [[nodiscard]] bool is_other() const { return value_.is_other(); }
  [[nodiscard]] std::string_view key() const { return value_.key(); }

  /// 0 if there is no such key: a list without elements does not exist.
  [[nodiscard]] std::uint64_t size() const { return value_.tree().size(); }

  /// @pre `index < size()`
  [[nodiscard]] std::string_view at(std::uint64_t index) const;

  /// Visits the indexes [from, to) while `visitor` returns true. An element is `entry.value()`.
  void visit(
    std::uint64_t from, std::uint64_t to, tree_direction direction,
    const tree_visitor& visitor) const {
    value_.tree().visit(from, to, direction, visitor);
  }

  /// Visits all elements from the left, while `visitor` returns true.
  void for_each(const std::function<bool(std::string_view)>& visitor) const;

  /// Pushes one element after the other. Large batches are many times faster than single ones.
  void push(list_end at, std::span<const std::string_view> elements);

  /// @pre `index <= size()`
  void insert(std::uint64_t index, std::string_view element);

  /// @pre `index < size()`
  void replace(std::uint64_t index, std::string_view element);

  /// Removes up to `count` elements.
  void drop(list_end at, std::uint64_t count);

  /// Keeps the elements from `from` to before `to`. Takes time for those that go, or for those
  /// that stay if these are far fewer. Returns false, and changes nothing, if both take too long,
  /// which happens only if about 100,000 rows or more would have to be deleted.
  /// @pre `from <= to <= size()`
  [[nodiscard]] bool trim(std::uint64_t from, std::uint64_t to);

  /// @pre `indexes` ascend strictly, and are less than `size()`.
  void erase(std::span<const std::uint64_t> indexes);

private:
  /// Copies these elements to a new family. Returns false if they are too large for that.
  bool keep_only(std::uint64_t from, std::uint64_t to);

  tree_value value_;
};

} // namespace troupe::router::redis
