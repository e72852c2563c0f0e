/// Collects the input for planning replica moves: the nodes, each shard's master and *placement*
/// (wanted replicas), and operators' *orders* (drain, maintenance). The catalog (metadata store)
/// has placements and orders; the registry gossips them, so all nodes soon know the same.
/// Does no I/O and is not thread-safe. Cost: an event O(log entries), a snapshot or `input` O(all).
#pragma once

#include "actors/base/time.hpp"
#include "cluster/membership/member_table.hpp"
#include "cluster/model/member_meta.hpp"
#include "registry/subscriptions.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/catalog/placement_plan.hpp"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace troupe::storage {

class placement_info {
public:
  /// @param replace_after a node that is gone for longer is replaced.
  placement_info(std::uint32_t replica_count, duration replace_after)
      : replica_count_{replica_count}, replace_after_{replace_after} {}

  /// Records a membership event, such as a node's joining or death.
  void member(const cluster::member_news& x, time_point now);

  /// Applies a registry update of the kind config (the catalog) or shard_role (masters, damage).
  /// Returns an error for each entry that was ignored because it does not parse.
  [[nodiscard]] std::vector<error>
  entries(const registry::push& x, time_point now, wall_point wall);

  /// These record this node's successful writes to the catalog, before the registry reports them.
  void placed(const placement& x, std::uint64_t version);
  void slot_map_written() { has_slot_map_ = true; }
  void names_written(node_names x) { names_ = std::move(x); }

  /// Returns the names of the nodes with replicas, or none if the catalog already has them all.
  [[nodiscard]] std::optional<node_names> names_to_write() const;

  /// The nodes that have left, and were told not to come back.
  [[nodiscard]] std::vector<node_id> retired_nodes() const;

  /// Whether the catalog has a placement of the shard, even if it does not parse.
  [[nodiscard]] bool is_placed(shard_id shard) const {
    return placements_.contains(shard);
  }

  /// All placements in the catalog. One that does not parse has no members.
  [[nodiscard]] std::map<shard_id, placement> placements() const;

  [[nodiscard]] bool is_alive(const node_id& id) const;

  /// The nodes that are alive and can hold shards with user data.
  [[nodiscard]] std::map<node_id, node_name> data_nodes() const;

  [[nodiscard]] bool has_slot_map() const { return has_slot_map_; }
  [[nodiscard]] const node_orders& orders() const { return orders_; }

  /// Replaces the orders in this object only, for a dry run.
  void try_orders(const node_orders& x, time_point now, wall_point wall);

  /// Returns the current state of all nodes and shards, as input for `next_steps`.
  [[nodiscard]] plan_input input(time_point now);

  /// Returns what the shard's master has announced; none without one, or if its release is too old.
  [[nodiscard]] std::optional<shard_role_entry> master_of(shard_id shard) const;

  /// When `input` changes next without an event; `time_point::max()` for never.
  [[nodiscard]] time_point next_change(time_point now) const;

private:
  struct known_node {
    troupe::node_name name;
    troupe::incarnation incarnation;
    cluster::member_meta meta;
    cluster::member_state state = cluster::member_state::alive;
    time_point gone_since; ///< Only if it is not present.
  };

  struct known_placement {
    std::optional<placement> what; ///< None: it does not parse.
    std::uint64_t version = 0;
  };

  struct known_masters {
    epoch highest; ///< Never decreases: an older mastership does not return.
    std::map<registry::owner_id, shard_role_entry> shown;
  };

  [[nodiscard]] error config(const registry::view_change& x, time_point, wall_point);
  [[nodiscard]] error role(const registry::view_change& x);
  [[nodiscard]] planned_node
  judge(const node_id& id, const known_node& x, time_point now) const;
  [[nodiscard]] node_verdict
  verdict_on(const node_id& id, const known_node& x, time_point now) const;
  [[nodiscard]] bool has_successor(const node_id& id, const known_node& x) const;
  [[nodiscard]] bool has_namesake(const node_id& id, const known_node& x) const;
  [[nodiscard]] node_name stored_name_of(const node_id& id) const;
  [[nodiscard]] bool in_maintenance(const node_id& id, time_point now) const;

  std::uint32_t replica_count_;
  duration replace_after_;
  std::map<node_id, known_node> nodes_;
  /// Nodes with replicas that membership does not know any more, or not yet.
  std::map<node_id, time_point> missing_since_;
  std::map<shard_id, known_placement> placements_;
  bool has_slot_map_ = false;
  node_orders orders_;
  node_names names_;
  std::map<node_id, time_point> maintained_until_; ///< From `orders_`.
  std::map<shard_id, known_masters> masters_;
  std::map<std::pair<registry::owner_id, shard_id>, replica_id> damaged_;
};

} // namespace troupe::storage
