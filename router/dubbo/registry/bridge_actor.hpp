/// The actor that syncs service discovery with Apache Dubbo's ZooKeeper tree (see `bridge.hpp`).
/// With the setting `dubbo.adopt`, it watches the tree and makes Dubbo's servers callable from
/// troupe; they stay while the tree is unreadable. With `dubbo.announce`, it periodically registers
/// troupe's services in the tree.
#pragma once

#include "actors/parts/part.hpp"
#include "router/dubbo/registry/registrations.hpp"
#include "router/zookeeper/port/client_actor.hpp"

#include <functional>
#include <memory>

namespace troupe::dubbo {

using shared_registrations = std::shared_ptr<const registrations>;

/// Deregisters this node's services at shutdown. Calls `done` once clients have had time to notice.
struct withdraw_announcements {
  std::function<void()> done;
};

} // namespace troupe::dubbo

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::dubbo::shared_registrations)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::dubbo::withdraw_announcements)

namespace troupe::dubbo {

using bridge_actor = caf::typed_actor<
  // Returns Dubbo's providers and consumers. Fails as `zookeeper::read_tree` does.
  caf::replies_to<caf::get_atom>::with<shared_registrations>,
  caf::reacts_to<zookeeper::tree_changed>, caf::reacts_to<withdraw_announcements>,
  // Private: the actor's own timers.
  caf::reacts_to<caf::tick_atom>, caf::reacts_to<caf::update_atom>,
  caf::reacts_to<caf::ok_atom, withdraw_announcements>>;

/// Starts the actor. `has_thread` gives it a thread, so that a large tree delays no other actor.
[[nodiscard]] bridge_actor spawn_bridge(parts::environment& in, bool has_thread);

} // namespace troupe::dubbo
