/// The Redis ports that the members have announced, for clients of Redis Sentinel.
///
/// `pubsub_actor` passes its news about members and links on. Thread-safe.
#pragma once

#include "cluster/model/member.hpp"

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace troupe::router::redis {

class peer_ports {
public:
  struct peer {
    incarnation life;
    std::map<std::string, std::string> ports; ///< As `member_meta::resp_ports`.
    bool is_leaving
      = false; ///< It has closed its ports, but may be a master for seconds more.
  };

  void member_is(const cluster::member& x);
  void leaves(const node_id& node, incarnation life);
  void forget(const node_id& node);

  /// An unknown node has no ports.
  [[nodiscard]] peer of(const node_id& node) const;

  /// @param changed is called with the lock held, as long as this object lives
  void watch(std::function<void()> changed);

private:
  void tell_watchers() const;

  mutable std::mutex mutex_;
  std::map<node_id, peer> peers_;
  std::vector<std::function<void()>> watchers_;
};

} // namespace troupe::router::redis
