/// Identifies the rows of the key-value store that hold the ZooKeeper tree. All are in one slot
/// (hash partition), and their keys share a prefix. Format: docs/internals/formats/zookeeper.md.
#pragma once

#include "storage/model/record.hpp"

#include <cstdint>
#include <string_view>

namespace troupe::zookeeper {

inline constexpr auto tree_slot = slot{2181};
inline constexpr auto row_prefix = std::string_view{"z"};

/// The *head*, a fencing row: each write of the ZooKeeper leader updates it by compare-and-swap.
inline constexpr auto head_key = std::string_view{"zh"};

/// The `row::type` of the head, sessions and ephemeral znodes. Restoring a backup skips such rows.
inline constexpr auto transient_type = std::uint8_t{1};

/// Whether the row `key` in the slot and key space `in` belongs to the tree.
[[nodiscard]] inline bool is_of_tree(storage::slot_space in, std::string_view key) {
  return in == storage::slot_space{tree_slot, storage::space::app}
         && key.starts_with(row_prefix);
}

[[nodiscard]] inline bool
is_transient(storage::slot_space in, std::string_view key, const storage::row& x) {
  return is_of_tree(in, key) && x.type == transient_type;
}

/// Returns a change that makes the leader reload the tree. Others must add it to their tree writes.
[[nodiscard]] inline storage::effect emptied_head() {
  return {
    std::string{head_key}, storage::row{transient_type, 0, 0, {}}, storage::space::app};
}

} // namespace troupe::zookeeper
