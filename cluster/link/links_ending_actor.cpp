// The part of the links actor that ends links: unused ones, and all when the process
// leaves.
#include "cluster/link/links_actor.hpp"

#include <utility>

namespace troupe::cluster {

void links_state::on(const link_unused& x) {
  // It may have been pinned after it sent this report.
  if (!is_pinned(x.peer))
    end_link(x.peer);
}

void links_state::on(const close_link& x) {
  for (auto& [owner, peers] : pins_)
    peers.erase(x.peer);
  end_link(x.peer);
}

// The link actor first handles the messages that were sent to it before. Later messages
// through its references fail.
void links_state::end_link(const node_id& peer) {
  if (const auto entry = peers_.find(peer);
      entry != peers_.end() && addresses_.contains(peer))
    latest_processes_[peer] = entry->second.latest;
  if (auto found = peers_.find(peer); found != peers_.end()) {
    self_->send(found->second.link, atom::leave_links_v);
    link_actors_.erase(found->second.link.address());
    peers_.erase(found);
  }
}

void links_state::announce_leave() {
  announced_ = true;
  for (const auto& [id, peer] : peers_)
    self_->send(peer.link, atom::announce_v);
}

caf::result<caf::ok_atom> links_state::leave() {
  auto promise = self_->make_response_promise<caf::ok_atom>();
  leaving_ = promise;
  listener_.reset();
  for (auto& [id, open] : std::exchange(connections_, {}))
    open.connection->close();
  for (auto& [association, waiting] : std::exchange(contacts_, {}))
    waiting.promise.deliver(fail(ec::stopping, "this node is leaving"));
  for (const auto& [id, peer] : peers_)
    self_->send(peer.link, atom::leave_links_v);
  finish_leaving();
  return promise;
}

void links_state::finish_leaving() {
  if (leaving_ && link_actors_.empty() && leaving_->pending())
    leaving_->deliver(caf::ok_atom_v);
}

} // namespace troupe::cluster
