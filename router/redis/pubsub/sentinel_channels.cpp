#include "router/redis/pubsub/sentinel_channels.hpp"

#include "cluster/model/member_meta.hpp"

#include <utility>

namespace troupe::router::redis {

void peer_ports::member_is(const cluster::member& x) {
  const auto lock = std::scoped_lock{mutex_};
  auto& known = peers_[x.node.id];
  if (x.node.incarnation <= known.life) // Ports are fixed before a node joins.
    return;
  known = {x.node.incarnation, cluster::decode_member_meta(x.meta).resp_ports};
  tell_watchers();
}

void peer_ports::leaves(const node_id& node, incarnation life) {
  const auto lock = std::scoped_lock{mutex_};
  const auto found = peers_.find(node);
  if (found == peers_.end() || found->second.life != life)
    return;
  found->second.is_leaving = true;
  tell_watchers();
}

void peer_ports::forget(const node_id& node) {
  const auto lock = std::scoped_lock{mutex_};
  peers_.erase(node);
}

peer_ports::peer peer_ports::of(const node_id& node) const {
  const auto lock = std::scoped_lock{mutex_};
  return find_or(peers_, node);
}

void peer_ports::watch(std::function<void()> changed) {
  const auto lock = std::scoped_lock{mutex_};
  watchers_.push_back(std::move(changed));
}

void peer_ports::tell_watchers() const {
  for (const auto& changed : watchers_)
    changed();
}

} // namespace troupe::router::redis
