/// Turns the ZooKeeper tree into rows of a shard and back (docs/internals/formats/zookeeper.md).
#pragma once

#include "router/zookeeper/tree/row_keys.hpp"
#include "router/zookeeper/tree/znodes.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace troupe::zookeeper {

/// The keys of the rows that a change affects.
[[nodiscard]] std::vector<std::string> keys_of(const change& x);

/// Encodes the row `key`. None if the tree has no such row. @pre `key` comes from `keys_of`.
[[nodiscard]] std::optional<storage::row>
row_of(const znode_tree& tree, std::string_view key);

/// Encodes the *head*, the fencing row with the last zxid. `term` is unique to each leader.
[[nodiscard]] std::string head_of(const znode_tree& tree, std::uint64_t term);

/// Visits the keys and bytes of the znodes from the path `from` on, until `visit` returns false.
/// The other rows follow the last znode. Returns where to continue; empty at the end. Begin with an
/// empty `from`. Only the result for the second of a znode's two rows can stop the visit.
[[nodiscard]] std::string visit_rows(
  const znode_tree& tree, std::string_view from,
  const std::function<bool(std::string_view, std::string_view)>& visit);

/// Builds a tree from rows in the order of their keys, or in that of `visit_rows`.
class tree_loader {
public:
  /// Adds a row to the tree. Returns false if the row is malformed, or of a later format version.
  [[nodiscard]] bool add(std::string_view key, std::string_view bytes);

  [[nodiscard]] znode_tree finish() && { return std::move(tree_); }

private:
  znode_tree tree_;
};

} // namespace troupe::zookeeper
