/// The channels on which a node tells its own clients of Redis Sentinel about a new master, and the
/// directory of the other nodes' Redis ports.
/// Only its own connection knows such a subscription. So no client can publish to these channels,
/// they need no permission, and the death of another node does not close them when they are needed.
#pragma once

#include "actors/base/containers.hpp"
#include "cluster/model/member.hpp"

#include <array>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

struct sentinel_event {
  std::string channel;            ///< Such as "+switch-master".
  std::vector<std::string> texts; ///< One message for each name of the master.

  /// Whether the pattern `*` gets it. Lettuce needs that, but it would surprise other programs.
  bool reaches_catch_all = false;
};

/// Whether libraries subscribe to this channel or pattern at a sentinel.
[[nodiscard]] inline bool is_sentinel_topic(std::string_view name, bool is_pattern) {
  constexpr auto names = std::to_array<std::string_view>(
    {"+switch-master", "+sdown", "-sdown", "[-+]sdown", "+odown", "-odown", "[-+]odown",
     "+slave", "+sentinel", "+slave-reconf-done", "+replica-reconf-done"});
  // node-redis omits the plus sign.
  return has_element(names, name) || (is_pattern && name == "switch-master");
}

/// The Redis ports that the members have announced, for clients of Redis Sentinel.
///
/// The Pub/Sub actor keeps it up to date. Thread-safe.
class peer_ports {
public:
  struct peer {
    incarnation life;                         ///< Counts the node's starts.
    std::map<std::string, std::string> ports; ///< "[host]:port" by set of databases.
    /// The node has closed its ports, but may be a master for seconds more.
    bool is_leaving = false;
  };

  void member_is(const cluster::member& x); ///< Records a new or restarted node's ports.
  void leaves(const node_id& node, incarnation life); ///< Sets `is_leaving`.
  void forget(const node_id& node);

  /// An unknown node has no ports.
  [[nodiscard]] peer of(const node_id& node) const;

  /// Registers a callback for changes, for the life of this object. It runs with the lock held.
  void watch(std::function<void()> changed);

private:
  void tell_watchers() const;

  mutable std::mutex mutex_;
  std::map<node_id, peer> peers_;
  std::vector<std::function<void()>> watchers_;
};

} // namespace troupe::router::redis
