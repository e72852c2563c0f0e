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

/// Settings of all shards. Fixed when the cluster is created, from its first node's configuration.
struct storage_genesis {
  std::uint32_t shard_count = 4;   ///< Shards at founding; the catalog is one more.
  std::uint32_t replica_count = 3; ///< Replicas per shard.
  shard_timing timing;

  friend bool operator==(const storage_genesis&, const storage_genesis&) = default;
};

/// Each shard costs a log, a store and heartbeats on every node that has a replica of it.
inline constexpr auto shard_count_max = std::uint32_t{1'024};
inline constexpr auto replica_count_max = std::uint32_t{9};

/// Returns ec::invalid_config if a value is out of range, and names it.
[[nodiscard]] error validate(const storage_genesis& x);

/// The replicas that a shard should have, and their nodes. Catalog key: "placement/<shard>".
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

/// Announces that `replica` is master in the epoch (Raft term) `at`; the highest epoch wins. Its
/// node writes this registry entry (kind shard_role, name `shard/<shard>`) when the epoch's first
/// record is committed, and again when a change of members is.
struct shard_role_entry {
  shard_id shard;
  epoch at;
  replica_id replica;
  node_id node;
  troupe::incarnation incarnation;     ///< The start count of `node`.
  lsn as_of{};                         ///< A committed record.
  std::vector<member> members{};       ///< At `as_of`; empty from earlier versions.
  std::vector<replica_id> reluctant{}; ///< Slaves that should not become master.
  std::vector<replica_id> lagging{};   ///< Slaves that are silent or far behind.

  friend bool operator==(const shard_role_entry&, const shard_role_entry&) = default;
};

/// Whether a replica was removed from its shard for good, so that its node may delete it.
/// `end` is the end of its log. If it is beyond `{entry.at, entry.as_of}`, the replica may have
/// become a member later, so the result is false.
[[nodiscard]] bool
was_removed(replica_id replica, const position& end, const shard_role_entry& entry);

/// Announces that a replica has failed and is out of service, so it must be replaced. Its node
/// writes this registry entry (kind shard_role, name `damage/<shard>`).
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

/// The names of the nodes with replicas (catalog key "node-names"). Membership forgets a dead node
/// when all others restart. The name still identifies its successor, and tells people what is gone.
struct node_names {
  std::map<node_id, node_name> of;

  friend bool operator==(const node_names&, const node_names&) = default;
};

inline constexpr auto node_names_key = "node-names";

/// An operator's order that restricts the use of one node. The catalog key "nodes" has all orders.
struct node_order {
  node_id node;
  bool drained = false; ///< Its replicas move to other nodes, until that is taken back.
  /// Drains the node only up to this incarnation (start count). After a restart it is used again.
  incarnation leaving;
  /// In maintenance until then (ms since 1970): not replaced, and gets no replicas or master roles.
  std::uint64_t maintained_until_ms = 0;

  /// Whether the node's replicas must move away, given its current incarnation.
  [[nodiscard]] bool empties(incarnation present) const {
    return drained || present <= leaving;
  }

  friend bool operator==(const node_order&, const node_order&) = default;
};

struct node_orders {
  std::vector<node_order> nodes; ///< Each node once; others have no orders.
  /// When an operator last asked to spread the master roles evenly at once, in ms since 1970.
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
