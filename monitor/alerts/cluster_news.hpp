/// Turns changes of the cluster into events for the journal (the cluster's event log). Compares
/// what this node sees with what the journal already has. So a new master of the catalog (the
/// metadata shard) reports what happened while there was none, and nothing twice.
#pragma once

#include "actors/base/ids.hpp"
#include "cluster/model/member.hpp"
#include "monitor/journal/event.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::monitor {

struct known_member {
  std::string name;
  std::uint64_t incarnation = 0; ///< Counts the starts of the node.
  std::uint64_t refutation = 0;  ///< Orders the member's states within an incarnation.
  cluster::member_state state = cluster::member_state::alive;
  wall_point seen{}; ///< When this node has seen the change; not stored.

  friend bool operator==(const known_member& a, const known_member& b) {
    return a.name == b.name && a.incarnation == b.incarnation
           && a.refutation == b.refutation && a.state == b.state;
  }
};

struct known_master {
  std::uint64_t epoch = 0; ///< The number of the election that this master won.
  std::string node;
  wall_point seen{}; ///< When this node has seen the change; not stored.

  friend bool operator==(const known_master& a, const known_master& b) {
    return a.epoch == b.epoch;
  }
};

struct known_cluster {
  std::map<node_id, known_member> members;
  std::map<shard_id, known_master> masters;
  /// Servers of the load balancer. Once one was down, it stays in the list.
  std::map<std::string, bool> server_is_down;
  /// Why servers are down. It is not stored.
  std::map<std::string, std::string> server_causes{};

  friend bool operator==(const known_cluster&, const known_cluster&) = default;
};

/// Returns an event for each change from `known` to `now`, and updates `known`. Entries missing in
/// `now` are no change, because this node may not have heard of them.
[[nodiscard]] std::vector<journal_event>
news_of(known_cluster& known, const known_cluster& now);

/// Removes from `known` the members that died or left and that `now` no longer lists.
void forget_old(known_cluster& known, const known_cluster& now);

} // namespace troupe::monitor
