/// The pages from the root of a `counted_tree` to one of its leaves.
#pragma once

#include "router/redis/values/counted_tree.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include <boost/container/small_vector.hpp>

namespace troupe::router::redis {

/// An inner page, and the entry of it that the path follows.
struct tree_step {
  std::string_view page{};
  std::size_t previous_at = 0; ///< Of the entry before, if there is one.
  std::size_t at = 0;
  std::size_t end = 0;
  tree_child child{};

  [[nodiscard]] bool is_first() const { return at == 0; }
  [[nodiscard]] bool is_last() const { return end >= page.size(); }
};

/// Valid until the tree changes.
class tree_path {
public:
  /// A rank behind all entries leads to the last leaf.
  [[nodiscard]] static tree_path to_rank(const counted_tree& tree, std::uint64_t rank);
  [[nodiscard]] static tree_path to_key(const counted_tree& tree, std::string_view key);

  [[nodiscard]] bool is_leftmost() const;
  [[nodiscard]] bool is_rightmost() const;

  /// Returns where the entry with this rank begins in the leaf.
  [[nodiscard]] std::size_t offset_of(std::uint64_t rank) const;

  boost::container::small_vector<tree_step, 6> steps; ///< From the root on.
  std::string_view leaf;
  std::uint64_t first_rank = 0; ///< Of the leaf.
  std::uint64_t end_rank = 0;
  /// Keys from this one on belong to later leaves. None: there are no later leaves.
  std::optional<tree_text> limit;
  /// If not, `leaf` is empty, and the ranks and the limit are those of the lacking page.
  bool is_complete = true;

private:
  template <class IsBehind>
  static tree_path descend(const counted_tree& tree, IsBehind is_behind);
};

} // namespace troupe::router::redis
