/// The actor of the service registry, a key-value table that is copied to all nodes. Each node and
/// the *catalog* (the metadata shard) write their own entries. The actor connects the logic,
/// `registry_core`, with other nodes, with membership, and with local writers and subscribers.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/membership/messages.hpp"
#include "registry/messages.hpp"
#include "registry/registry_core.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::registry {

/// The name by which other nodes address the actor.
inline constexpr auto registry_name = "registry";

using registry_actor = caf::typed_actor<
  // From the registry of another node.
  caf::reacts_to<cluster::peer_identity, sync_message>,
  // From membership.
  caf::reacts_to<cluster::member_news>,
  // Writes an entry of this node. Fails as `registry_core::put`.
  caf::replies_to<put_entry>::with<caf::ok_atom>,
  // Removes an entry of this node. Fails with ec::not_found.
  caf::replies_to<erase_entry>::with<caf::ok_atom>,
  // Changes of the catalog, from this node's replica of it. Fails as
  // `registry_core::catalog_changed`. On ec::wrong_state the registry lacks earlier changes:
  // send it a `catalog_state`.
  caf::replies_to<catalog_delta>::with<caf::ok_atom>,
  // The whole catalog. Fails as `registry_core::catalog_snapshot`.
  caf::replies_to<catalog_state>::with<caf::ok_atom>,
  // Returns the matching entries, without those of nodes known to be dead.
  caf::replies_to<lookup>::with<std::vector<view_entry>>,
  // Subscribes to a pattern. Fails as `registry_core::subscribe`.
  caf::replies_to<subscribe_entries>::with<caf::ok_atom>,
  // Ends a subscription, if it exists. A notification may still be on its way.
  caf::reacts_to<unsubscribe_entries>,
  // Resends own entries. Returns how many subscribed nodes have not confirmed; repeat until 0.
  caf::replies_to<remind_consumers>::with<std::size_t>,
  // Removes all entries of this node, because it leaves.
  caf::replies_to<atom::withdraw>::with<caf::ok_atom>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class registry_state {
public:
  static inline constexpr const char* name = "registry";
  using pointer = registry_actor::stateful_pointer<registry_state>;

  explicit registry_state(pointer self) : self_{self} {}

  void start(
    const actors::actor_context* context, cluster::links_actor links,
    const cluster::membership_actor& membership, registry_core core);

  void on(const cluster::peer_identity& from, const sync_message& x);
  void on(const cluster::member_news& x);
  caf::result<caf::ok_atom> on(put_entry& x);
  caf::result<caf::ok_atom> on(const erase_entry& x);
  caf::result<caf::ok_atom> on(catalog_delta& x);
  caf::result<caf::ok_atom> on(catalog_state& x);
  caf::result<caf::ok_atom> on(const subscribe_entries& x);
  void on(const unsubscribe_entries& x);
  caf::result<caf::ok_atom> withdraw();
  std::size_t on(const remind_consumers& x);
  [[nodiscard]] std::vector<view_entry> find(const lookup& x) const;
  void tick(std::uint64_t number);

private:
  struct subscriber {
    pattern wanted;
    registry_listener listener;
  };

  [[nodiscard]] std::optional<subscriber_id>
  find(const pattern& wanted, const registry_listener& listener) const;
  [[nodiscard]] bool is_subscribed(const caf::actor_addr& listener) const;

  caf::result<caf::ok_atom> settle(expected<registry_core::output> out);
  void perform(registry_core::output out);
  void send_push(const push& x);
  void probe(const owner_watch::probe& x);
  void ended(const caf::down_msg& x);
  [[nodiscard]] time_point now() const { return context_->clock->now(); }

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  cluster::links_actor links_;
  std::optional<registry_core> core_;
  std::map<node_id, std::string> addresses_; // The members' link addresses, for probes.
  std::map<subscriber_id, subscriber> subscribers_;
  std::uint64_t last_subscriber_ = 0;
  actors::wake_timer alarm_;
};

/// Starts the actor; pass it to `spawn`. `context` must outlive the actor.
registry_actor::behavior_type make_registry(
  registry_actor::stateful_pointer<registry_state> self,
  const actors::actor_context* context, cluster::links_actor links,
  const cluster::membership_actor& membership, registry_core core);

/// Subscribes `self` to entries. Ends `self` if that fails, so that its supervisor tries again.
template <class Self>
void subscribe_or_quit(
  Self* self, const registry_actor& registry, duration deadline, pattern wanted) {
  auto x = subscribe_entries{std::move(wanted), caf::actor_cast<registry_listener>(self)};
  self->request(registry, deadline, std::move(x))
    .then([](caf::ok_atom) {}, [self](error& why) { self->quit(std::move(why)); });
}

} // namespace troupe::registry
