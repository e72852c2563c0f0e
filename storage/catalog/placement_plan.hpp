/// Decides which replicas and masterships (the master role of a shard) move to other nodes. A
/// *zone* is a failure domain; the *catalog* is the metadata shard. The rules, by priority:
/// 1. A node has at most one replica of a shard. This is never given up.
/// 2. A replica that is damaged, or whose node must not hold it, is replaced.
/// 3. The replicas of a shard are in different zones, as far as there are zones.
/// 4. All nodes have the same number of replicas, and of masterships.
///
/// A shard changes one replica at a time. The next change begins when its master reports
/// exactly the members that are wanted. As a master adds the new replica before it removes
/// the old one, a shard never has fewer healthy replicas than before.
///
/// Moves for rules 3 and 4 end: each lowers the number of replicas that share a zone with
/// another one of their shard, or leaves it and makes the nodes more equal.
///
/// Pure functions. Cost: O(shards * replicas * zones + nodes) for each move.
#pragma once

#include "storage/catalog/placement.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::storage {

/// How the plan may use a node.
enum class node_use : std::uint8_t {
  full,    ///< It can get replicas and masterships.
  keeps,   ///< It keeps the replicas that it has, and gets no others.
  empties, ///< Its replicas move to other nodes.
};

struct node_verdict {
  node_use use = node_use::full;
  std::string why{}; ///< Why the use is restricted: "n1 is drained".
};

struct planned_node {
  node_name name;
  std::string zone{};
  bool alive = true;
  bool in_maintenance = false;
  node_verdict data{};          ///< How shards with user data may use the node.
  node_verdict catalog{};       ///< How the catalog may use it.
  bool handovers_pause = false; ///< Handovers to it are backing off after a failure.
};

struct planned_shard {
  placement wanted;                         ///< The replicas that the shard should have.
  std::uint64_t version = 0;                ///< Version of the placement in the catalog.
  std::optional<shard_role_entry> master{}; ///< None: no master, or an old one.
  std::set<replica_id> damaged{};           ///< Among the wanted and the present members.
  bool repairs_pause = false; ///< Repairs are backing off after recent damage.
};

struct plan_input {
  std::map<node_id, planned_node> nodes; ///< All that have replicas or could get them.
  std::map<shard_id, planned_shard> shards;
  std::uint32_t replica_count = 1; ///< The smallest number of replicas of the catalog.
};

struct plan_limits {
  std::size_t moves_max = 1;        ///< Shards that change at the same time.
  bool balances_masterships = true; ///< If not, only nodes in maintenance hand over.
};

struct replica_move {
  shard_id shard;
  std::optional<member> leaving; ///< None: the shard gets one replica more.
  member joining;                ///< A new replica, or one that was about to leave.
  std::string why;

  friend bool operator==(const replica_move&, const replica_move&) = default;
};

struct mastership_move {
  shard_id shard;
  node_id from;
  member to;
  std::string why;

  friend bool operator==(const mastership_move&, const mastership_move&) = default;
};

/// A reason why necessary moves of these shards cannot begin now.
struct obstacle {
  std::vector<shard_id> shards;
  std::string why; ///< With the remedy.

  friend bool operator==(const obstacle&, const obstacle&) = default;
};

struct placement_plan {
  std::vector<replica_move> replicas;
  std::vector<mastership_move> masterships; ///< At most one.
  std::vector<obstacle> obstacles;

  [[nodiscard]] bool moves() const { return !replicas.empty() || !masterships.empty(); }
};

/// Returns the moves that can begin now, and the obstacles to others.
[[nodiscard]] placement_plan
next_steps(const plan_input& in, const plan_limits& limits = {});

/// Returns everything that would be done from here on, in order, if nothing else happened.
/// The obstacles are those that remain in the end.
[[nodiscard]] placement_plan forecast(plan_input in);

/// Returns the placement that results from applying `move` to `x`.
[[nodiscard]] placement with_move(placement x, const replica_move& move);

/// Whether the shard's master reports exactly the wanted replicas.
[[nodiscard]] bool is_settled(const planned_shard& x);

/// Returns the moves that have begun and not ended, as far as the masters' reports show it.
[[nodiscard]] std::vector<replica_move> moves_under_way(const plan_input& in);

/// "shard 3: a replica moves from n1 to n4, because n1 is drained", or "is made on n4".
/// @param in the input of the plan that has the move.
[[nodiscard]] std::string describe(const replica_move& x, const plan_input& in);

/// "shards 1, 2 and 5: n1 is drained, but no other node can take its replica"
[[nodiscard]] std::string to_string(const obstacle& x);

} // namespace troupe::storage
