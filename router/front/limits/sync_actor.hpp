/// Connects this load balancer's rate limiters with those of other nodes: carries their messages,
/// runs their timer, and announces each shared limit in the registry (the gossiped directory).
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "cluster/link/messages.hpp"
#include "registry/registry_actor.hpp"
#include "router/front/limits/gate_io.hpp"
#include "router/front/limits/messages.hpp"

#include <cstdint>
#include <set>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::front {

/// The name under which other nodes address the actor.
inline constexpr auto limits_sync_name = "front-limits";

using limits_sync_actor = caf::typed_actor<
  // From the same actor on another node.
  caf::reacts_to<cluster::peer_identity, token_request>,
  caf::reacts_to<cluster::peer_identity, token_answer>,
  // From `limits_gate`: token requests to send, and when to wake it.
  caf::reacts_to<limits_output>,
  // From the registry: which nodes have which limits.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// `context` and `gate` must outlive the actor.
struct limits_sync_environment {
  const actors::actor_context* context = nullptr;
  limits_gate* gate = nullptr; ///< Holds this node's rate limiters.
  cluster::links_actor links;  ///< Sends messages to other nodes.
  registry::registry_actor registry;
  node_id self;
  cluster_id cluster;
};

class limits_sync_state {
public:
  static inline constexpr const char* name = limits_sync_name;
  using pointer = limits_sync_actor::stateful_pointer<limits_sync_state>;

  explicit limits_sync_state(pointer self) : self_{self} {}

  void start(const limits_sync_environment& environment);
  void on(const cluster::peer_identity& from, const token_request& x);
  void on(const cluster::peer_identity& from, const token_answer& x) const;
  void on(const limits_output& x);
  std::uint64_t on(const registry::push& x); ///< Returns `x.number`, to acknowledge it.
  void tick(std::uint64_t number);

private:
  void announce();
  template <class Request>
  void tell_registry(Request x);

  pointer self_;
  limits_sync_environment in_;
  std::set<std::string> announced_;
  limits_gate::fronts_by_limit fronts_;
  actors::wake_timer alarm_;
};

/// Starts the actor, and connects `environment.gate` to it. Pass this function to `spawn`.
limits_sync_actor::behavior_type make_limits_sync(
  limits_sync_actor::stateful_pointer<limits_sync_state> self,
  const limits_sync_environment& environment);

} // namespace troupe::router::front

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::limits_output)
