/// The slot and keys of the rows that store the ZooKeeper tree (docs/internals/formats/zookeeper.md).
#pragma once

#include "storage/model/record.hpp"

#include <cstdint>
#include <string_view>

namespace troupe::zookeeper {

inline constexpr auto tree_slot = slot{2181};
inline constexpr auto row_prefix = std::string_view{"z"};

/// Each write of the leader changes this row, on the condition that nobody else has.
inline constexpr auto head_key = std::string_view{"zh"};

/// The type of the head, of sessions and of ephemeral znodes. A restore skips them.
inline constexpr auto transient_type = std::uint8_t{1};

[[nodiscard]] inline bool is_of_tree(storage::slot_space in, std::string_view key) {
  return in == storage::slot_space{tree_slot, storage::space::app}
         && key.starts_with(row_prefix);
}

[[nodiscard]] inline bool
is_transient(storage::slot_space in, std::string_view key, const storage::row& x) {
  return is_of_tree(in, key) && x.type == transient_type;
}

/// Belongs into each write of others that changes the tree. The leader then reads it again.
[[nodiscard]] inline storage::effect emptied_head() {
  return {
    std::string{head_key}, storage::row{transient_type, 0, 0, {}}, storage::space::app};
}

} // namespace troupe::zookeeper
