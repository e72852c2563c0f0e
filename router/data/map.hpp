/// This node's routing table: which shard owns each hash slot, and which node is its master.
/// The table may be stale: the shards' logs decide, and a replica refuses misrouted requests.
/// Immutable, and shared by all threads of the node. Made by `data_map_builder`.
#pragma once

#include "actors/base/ids.hpp"
#include "cluster/model/member.hpp"
#include "storage/catalog/placement.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

struct data_node {
  node_name name;
  troupe::incarnation incarnation; ///< Counts the node's starts.
  cluster::node_endpoints endpoints;
  bool present = false; ///< Alive, or only suspected to be dead.
  /// The node's Redis Cluster port; 0 if it has none. Unset for a node of an earlier release.
  std::optional<std::uint16_t> resp_cluster_port{};
  bool checks_order = false;  ///< Its masters understand `data_write::after`.
  bool knows_replies = false; ///< It reads messages with a reply or a tag.

  friend bool operator==(const data_node&, const data_node&) = default;
};

struct shard_route {
  epoch at; ///< The highest known epoch (election term); 0: none yet.
  /// None if the master of that epoch is gone: its node is dead, or it has stepped down.
  std::optional<node_id> master;
  /// All nodes with a replica, including the master. The planned ones until a master reports them.
  std::vector<node_id> replicas;

  friend bool operator==(const shard_route&, const shard_route&) = default;
};

class data_map {
public:
  data_map() = default;

  /// @pre the ranges are ascending and no slot is in two of them.
  data_map(
    std::uint64_t version, storage::slot_map slots,
    std::map<shard_id, shard_route> shards, std::map<node_id, data_node> nodes);

  /// Grows with every change; 0: the map is empty. Versions of different nodes cannot be compared.
  [[nodiscard]] std::uint64_t version() const { return version_; }

  /// Returns none if the owner is unknown, or if there is none.
  /// @pre `in` is below `storage::slot_count`.
  [[nodiscard]] std::optional<shard_id> shard_of(slot in) const;

  /// Returns null if the shard is unknown. Shard 0 has the cluster's settings, and owns no slots.
  [[nodiscard]] const shard_route* find(shard_id shard) const;

  /// Returns none if the master is unknown.
  [[nodiscard]] std::optional<node_id> master_of(shard_id shard) const;

  [[nodiscard]] const std::map<shard_id, shard_route>& shards() const { return shards_; }

  /// Present nodes, and absent ones with replicas placed on them.
  [[nodiscard]] const std::map<node_id, data_node>& nodes() const { return nodes_; }

  /// The owners of all slots, ascending.
  [[nodiscard]] std::span<const storage::slot_map::range> ranges() const {
    return slots_.ranges;
  }

  /// Returns the log position that a slave must have applied to serve a client that has seen the
  /// position `seen`. That is `seen`, or a later position if slots have moved to the shard.
  [[nodiscard]] storage::position
  needed_of(shard_id shard, storage::position seen) const {
    const auto found = slots_.arrivals.find(shard);
    return found == slots_.arrivals.end() ? seen : std::max(seen, found->second);
  }

  [[nodiscard]] const storage::slot_map& slots() const { return slots_; }

  /// The number of shards that own slots.
  [[nodiscard]] std::size_t owner_count() const { return owner_count_; }

  /// The slots of one shard, ascending.
  [[nodiscard]] std::vector<storage::slot_range> slots_of(shard_id shard) const;

private:
  std::uint64_t version_ = 0;
  storage::slot_map slots_;
  std::size_t owner_count_ = 0;
  std::map<shard_id, shard_route> shards_;
  std::map<node_id, data_node> nodes_;
};

using data_map_ptr = std::shared_ptr<const data_map>;

/// Returns the preferred node for the entity (persistent actor) `key`: the name of its shard's
/// master. Empty if that is unknown, and also if the service has more providers (instances) than
/// there are shards: otherwise some providers would have no entities.
[[nodiscard]] std::string
entity_master(const data_map& map, std::string_view key, std::size_t provider_count);

} // namespace troupe::router
