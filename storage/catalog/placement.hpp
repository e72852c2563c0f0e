/// The cluster's metadata on shards: their nodes, slots (hash partitions of the keys) and masters,
/// and operators' orders for nodes. The catalog (shard 0) stores it under the keys below, and each
/// node's gossiped registry has a copy. `placement_wire.hpp` converts the values to bytes.
#pragma once

#include "actors/base/ids.hpp"
#include "storage/log/replica_files.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// Settings of all shards, from the first founder's configuration. Fixed at founding, as
/// part of the charter.
struct storage_genesis {
  std::uint32_t shard_count = 4;   ///< Shards at founding; the catalog is one more.
  std::uint32_t replica_count = 3; ///< Replicas per shard.
  shard_timing timing;

  friend bool operator==(const storage_genesis&, const storage_genesis&) = default;
};

/// Each shard costs a log, a store and Beats on every node that has a replica of it.
inline constexpr auto shard_count_max = std::uint32_t{1'024};
inline constexpr auto replica_count_max = std::uint32_t{9};

/// Returns ec::invalid_config if a value is out of range, and names it.
[[nodiscard]] error validate(const storage_genesis& x);

/// The value of the catalog key "placement/<shard>".
struct placement {
  shard_id shard;

  /// The first records of the shard's log. They never change: each node that they name
  /// creates a replica from them, whenever it sees them for the first time.
  founding with;

  std::vector<member> members; ///< The present ones, ascending by replica.

  /// The number of the next replica. Smaller ones were used, and are never used again: a
  /// replica that has lost its disk may have voted.
  replica_id next_replica;

  friend bool operator==(const placement&, const placement&) = default;
};

/// Returns the placement of a shard that does not exist yet.
[[nodiscard]] placement new_placement(shard_id shard, founding with);

/// The value of the catalog key "slots": which shard owns which slots. Clients use it to
/// find a shard. What a shard really owns is in its own log.
struct slot_map {
  struct range {
    slot_range slots;
    shard_id shard;

    friend bool operator==(const range&, const range&) = default;
  };
  std::vector<range> ranges; ///< Ascending; no slot twice.

  /// For each shard that has received slots: a record from the latest such move. A slave that
  /// lacks it may show rows from before the slots were in another shard.
  std::map<shard_id, position> arrivals{};

  friend bool operator==(const slot_map&, const slot_map&) = default;
};

inline constexpr auto placement_prefix = "placement/";
inline constexpr auto slot_map_key = "slots";

/// The key of the `slot_map` that people have asked for. Absent: the present one.
inline constexpr auto wanted_slots_key = "slots-wanted";

[[nodiscard]] std::string placement_key(shard_id shard);

/// Returns the shard of a placement's key; none for any other key.
[[nodiscard]] std::optional<shard_id> shard_of_placement_key(std::string_view key);

/// Registry entry of kind shard_role with the name `shard/<shard>`: the owner's replica
/// is master in epoch `at`. The entry with the highest epoch is the right one. It is
/// written when the first record of the epoch is committed, and again when a CONFIG is.
struct shard_role_entry {
  shard_id shard;
  epoch at;
  replica_id replica;
  node_id node;
  troupe::incarnation incarnation;
  lsn as_of{};                         ///< A committed record.
  std::vector<member> members{};       ///< At `as_of`; empty from earlier versions.
  std::vector<replica_id> reluctant{}; ///< Slaves that should not become master.

  friend bool operator==(const shard_role_entry&, const shard_role_entry&) = default;
};

/// Whether a replica was removed from its shard for good, so that its node may delete it.
/// `end` is the end of its log. If it is not below that of `entry`, the replica may have
/// become a member later.
[[nodiscard]] bool
was_removed(replica_id replica, const position& end, const shard_role_entry& entry);

/// Registry entry of kind shard_role with the name `damage/<shard>`: the owner's replica is
/// quarantined, and must be replaced.
struct damage_entry {
  shard_id shard;
  replica_id replica;
  std::string why;

  friend bool operator==(const damage_entry&, const damage_entry&) = default;
};

inline constexpr auto damage_prefix = "damage/";

inline constexpr auto shard_prefix = "shard/";

/// Returns `shard/<shard>`: the name of the shard's registry entries, and of its replica
/// in the directory of each node.
[[nodiscard]] std::string shard_name(shard_id shard);

/// Returns `damage/<shard>`.
[[nodiscard]] std::string damage_name(shard_id shard);

inline constexpr auto catalog_shard = shard_id{0};

/// All rows of the catalog are in this slot. The slot map does not mention the catalog:
/// for clients' keys, slot 0 belongs to another shard.
inline constexpr auto catalog_slot = slot{0};

/// The names of the nodes with replicas: the value of the catalog key "node-names".
///
/// Membership forgets a node that is gone when all others restart. With its name, the placer
/// still recognises the node that has taken its place, and people read which one is missing.
struct node_names {
  std::map<node_id, node_name> of;

  friend bool operator==(const node_names&, const node_names&) = default;
};

inline constexpr auto node_names_key = "node-names";

/// An operator's order that restricts the use of one node. The catalog key "nodes" has all orders.
struct node_order {
  node_id node;
  bool drained = false; ///< Its replicas move to other nodes, until that is taken back.
  /// The node is drained only up to this incarnation. A node that has left for good can be
  /// started again, and is then used as before.
  incarnation leaving;
  /// In maintenance until then: it is not replaced, and gets neither replicas nor
  /// masterships. Milliseconds since 1970.
  std::uint64_t maintained_until_ms = 0;

  [[nodiscard]] bool empties(incarnation present) const {
    return drained || present <= leaving;
  }

  friend bool operator==(const node_order&, const node_order&) = default;
};

struct node_orders {
  std::vector<node_order> nodes; ///< Each node once; others have no orders.
  /// When somebody has last asked to balance the masterships without waiting.
  /// Milliseconds since 1970.
  std::uint64_t balance_asked_ms = 0;

  [[nodiscard]] const node_order* find(const node_id& node) const {
    const auto found = std::ranges::find(nodes, node, &node_order::node);
    return found == nodes.end() ? nullptr : &*found;
  }

  /// Adds an empty order if there is none.
  [[nodiscard]] node_order& of(const node_id& node) {
    const auto found = std::ranges::find(nodes, node, &node_order::node);
    return found == nodes.end() ? nodes.emplace_back(node_order{node, {}, {}, {}})
                                : *found;
  }

  friend bool operator==(const node_orders&, const node_orders&) = default;
};

inline constexpr auto node_orders_key = "nodes";

} // namespace troupe::storage
