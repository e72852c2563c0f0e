#include "router/redis/values/tree_path.hpp"

namespace troupe::router::redis {

/// @param is_behind takes the first rank and the bound of a child. Returns whether the target is
///   in that child or a later one.
template <class IsBehind>
tree_path tree_path::descend(const counted_tree& tree, IsBehind is_behind) {
  auto result = tree_path{};
  result.end_rank = tree.size_;
  auto page = tree.root_page();
  for (auto level = tree.height_; level > 0; --level) {
    auto in = tree_page_reader{page};
    auto step = tree_step{.page = page, .child = in.child()};
    step.end = in.at();
    while (!in.at_end()) {
      const auto next = in.child();
      if (!is_behind(result.first_rank + step.child.count, next.bound)) {
        result.limit = next.bound;
        break;
      }
      result.first_rank += step.child.count;
      step = {page, step.at, step.end, in.at(), next};
    }
    result.end_rank = result.first_rank + step.child.count;
    result.steps.push_back(step);
    if (level == 1 && !tree.family_->rows().is_reading())
      tree.family_->rows().prefetch_for_revision(tree.key_of_row(step.child.row));
    const auto below = tree.read_row(step.child.row);
    if (!below) {
      result.is_complete = false;
      return result;
    }
    page = *below;
  }
  result.leaf = page;
  return result;
}

tree_path tree_path::to_rank(const counted_tree& tree, std::uint64_t rank) {
  return descend(
    tree, [rank](std::uint64_t first, const tree_text&) { return rank >= first; });
}

tree_path tree_path::to_key(const counted_tree& tree, std::string_view key) {
  return descend(tree, [&](std::uint64_t, const tree_text& bound) {
    return tree.compare(bound, key) <= 0;
  });
}

bool tree_path::is_leftmost() const { return first_rank == 0; }

bool tree_path::is_rightmost() const { return !limit; }

std::size_t tree_path::offset_of(std::uint64_t rank) const {
  if (rank >= end_rank)
    return leaf.size();
  auto in = tree_page_reader{leaf};
  for (auto i = first_rank; i < rank && !in.at_end(); ++i)
    in.skip(true);
  return in.at();
}

} // namespace troupe::router::redis
