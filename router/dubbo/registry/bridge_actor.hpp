/// Keeps Dubbo's registry (the ZooKeeper tree) and troupe's in step, as `bridge.hpp` decides.
///
/// It watches the tree only with `dubbo.adopt`, and has a steady timer only with
/// `dubbo.announce`. While the tree cannot be read, the adopted servers stay.
#pragma once

#include "actors/parts/part.hpp"
#include "router/dubbo/registry/registrations.hpp"
#include "router/zookeeper/port/client_actor.hpp"

#include <functional>
#include <memory>

namespace troupe::dubbo {

using shared_registrations = std::shared_ptr<const registrations>;

/// The node leaves. `done` is called when consumers have had time to learn that.
struct withdraw_announcements {
  std::function<void()> done;
};

} // namespace troupe::dubbo

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::dubbo::shared_registrations)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::dubbo::withdraw_announcements)

namespace troupe::dubbo {

using bridge_actor = caf::typed_actor<
  // Reads the tree. Fails as `zookeeper::read_tree`.
  caf::replies_to<caf::get_atom>::with<shared_registrations>,
  caf::reacts_to<zookeeper::tree_changed>, caf::reacts_to<withdraw_announcements>,
  // Private: the actor's own timers.
  caf::reacts_to<caf::tick_atom>, caf::reacts_to<caf::update_atom>,
  caf::reacts_to<caf::ok_atom, withdraw_announcements>>;

/// @param has_thread Planning many adoptions then delays no other actor.
[[nodiscard]] bridge_actor spawn_bridge(parts::environment& in, bool has_thread);

} // namespace troupe::dubbo
