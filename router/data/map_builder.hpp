/// Builds the `data_map`, the routing table from hash slots to shards and their masters. The data
/// router feeds it events of the registry (the cluster's replicated directory), of membership and
/// of local replicas, and then calls `build`.
/// Does no I/O. Cost: an event O(log entries), a snapshot and `build` O(all).
#pragma once

#include "cluster/membership/member_table.hpp"
#include "registry/subscriptions.hpp"
#include "router/data/map.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/replica/status.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

class data_map_builder {
public:
  /// Applies changes of the registry's `config` entries: the owners of slots and the planned nodes
  /// of replicas. Returns an error for each entry that was ignored because it does not parse.
  [[nodiscard]] std::vector<error> configs(const registry::push& x);

  /// The same for `shard_role` entries, in which masters announce themselves and their replicas.
  [[nodiscard]] std::vector<error> roles(const registry::push& x);

  /// Reports which master this node's replica of the shard follows; none: it follows
  /// nobody. A replica often knows a new master before the registry does.
  void follows(shard_id shard, const std::optional<storage::shard_master>& master);

  void member(const cluster::member_news& x); ///< Records a node's new state.

  /// Returns a map with the next version, or the last one if nothing has changed.
  [[nodiscard]] data_map_ptr build();

private:
  struct shard_roles {
    shard_id shard;
    epoch highest; // Never decreases: an older mastership does not return.
    std::map<std::pair<registry::owner_id, std::string>, storage::shard_master> shown;
    std::optional<storage::shard_master> followed; // By this node's replica.
    storage::position members_as_of;
    std::vector<node_id> members; // As a master has announced them.
  };

  [[nodiscard]] error config(const registry::view_change& x);
  [[nodiscard]] error role(const registry::view_change& x);
  [[nodiscard]] std::optional<node_id> master_of(const shard_roles& x) const;
  [[nodiscard]] bool may_be_there(const storage::shard_master& x) const;
  [[nodiscard]] std::map<node_id, data_node>
  listed_nodes(const std::map<shard_id, shard_route>& shards) const;

  std::map<shard_id, std::vector<node_id>> replicas_;
  storage::slot_map slots_;
  std::map<std::string, shard_roles> roles_; // By entries' names.
  std::map<node_id, data_node> nodes_;
  data_map_ptr last_ = std::make_shared<data_map>();
};

} // namespace troupe::router
