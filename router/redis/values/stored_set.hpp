/// Reads and changes a stored Redis set during one command. It is a B+ tree of *rows* (records). A
/// row that is only on disk looks absent; the command reruns once it is loaded (`counted_tree`).
/// The key of a member is its position, which is a hash value, and then the member. So a number can
/// say where a scan continues, however the set changes. Ranks (indexes) give fair random members.
#pragma once

#include "router/redis/values/counted_tree.hpp"
#include "router/redis/values/row_types.hpp"

#include <compare>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// Returns whether to continue.
using set_visitor = std::function<bool(std::string_view member)>;

/// A member with its hash. All sets order their members in this way, so sets can be merged.
struct set_member {
  std::uint32_t position = 0;
  std::string_view name{};

  friend auto operator<=>(const set_member&, const set_member&) = default;
};

/// One lookup takes about as long as visiting this many members in order.
inline constexpr std::uint64_t set_lookup_cost = 32;

/// Each change writes the row of the key, and keeps its expiry. Members that it returns are valid
/// until its next change. Do not change a key for which a second `stored_set` exists.
class stored_set {
public:
  /// Looks the key up. `rows` and `key` must outlive this object.
  stored_set(live_rows& rows, std::string_view key)
      : value_{rows, key, small_set_row, set_row} {}

  /// Whether the key has another type (WRONGTYPE). Then no other function may be called.
  [[nodiscard]] bool is_other() const { return value_.is_other(); }
  [[nodiscard]] std::string_view key() const { return value_.key(); }

  /// 0 if there is no such key: a set without members does not exist.
  [[nodiscard]] std::uint64_t size() const { return value_.tree().size(); }

  [[nodiscard]] bool contains(std::string_view member) const;

  /// @pre `rank < size()`
  [[nodiscard]] std::string_view at(std::uint64_t rank) const;

  /// Visits the members in the order of their ranks.
  void for_each(const set_visitor& visitor) const { visit(0, size(), visitor); }
  void visit(std::uint64_t from, std::uint64_t to, const set_visitor& visitor) const;

  /// Returns all members in ascending order.
  [[nodiscard]] std::vector<set_member> members() const;

  /// Keeps the `candidates` that are members, or if `keeps_members` is false those that are not.
  /// Cost: the lesser of `size()` and `set_lookup_cost` for each candidate.
  /// @pre `candidates` ascend.
  void filter(std::vector<set_member>& candidates, bool keeps_members) const;

  /// Visits the members whose positions are not less than `from`. When `visitor` has returned
  /// false, it still gets the other members of the same position. Returns the position at which
  /// to continue; 0 at the end.
  [[nodiscard]] std::uint32_t scan(std::uint32_t from, const set_visitor& visitor) const;

  /// Returns how many members are new. Large batches are many times faster than single ones.
  std::uint64_t add(std::span<const std::string_view> members);

  /// Returns how many members are gone.
  std::uint64_t remove(std::span<const std::string_view> members);

  /// @pre `ranks` ascend strictly, and are less than `size()`.
  void remove_ranks(std::span<const std::uint64_t> ranks);

private:
  tree_value value_;
};

} // namespace troupe::router::redis
