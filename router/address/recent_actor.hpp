/// Tells the other nodes of each connection that a port accepts at the floating address
/// (recent_connections.hpp). The address's own actor cannot do that promptly, because it waits for
/// programs and for the kernel's list of sockets.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "router/address/recent_connections.hpp"

#include <cstdint>
#include <functional>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors {
class port_roster;
} // namespace troupe::actors

namespace troupe::router {

/// The roster has new connections.
struct clients_arrived {};

/// The list of all connections has been sent to the registry.
struct connections_listed {
  time_point began{};
};

using recent_actor = caf::typed_actor<
  caf::reacts_to<clients_arrived>, caf::reacts_to<connections_listed>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

struct recent_environment {
  const actors::actor_context* context = nullptr;
  actors::port_roster* ports = nullptr; ///< Outlives the actor.
  std::string host;                     ///< The floating address.
  std::function<void(const std::string&)> publish;
};

class recent_actor_state {
public:
  static inline constexpr const char* name = "recent-connections";
  using pointer = recent_actor::stateful_pointer<recent_actor_state>;

  explicit recent_actor_state(pointer self) : self_{self} {}

  void start(recent_environment environment);
  void on(const clients_arrived& x);
  void on(const connections_listed& x);
  void tick(std::uint64_t number);

private:
  void share();

  pointer self_;
  recent_environment environment_;
  recent_connections core_;
  actors::wake_timer alarm_;
};

/// Pass this function to `spawn`.
recent_actor::behavior_type make_recent_sharer(
  recent_actor::stateful_pointer<recent_actor_state> self,
  const recent_environment& environment);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::clients_arrived)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::connections_listed)
