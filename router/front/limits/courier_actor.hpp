/// Connects the limiters of this node with those of the others: it carries their messages, runs
/// their timer, and keeps one entry in the registry for each limit that this node shares.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "cluster/link/messages.hpp"
#include "registry/messages.hpp"
#include "registry/registry_actor.hpp"
#include "router/front/limits/gate_io.hpp"
#include "router/front/limits/messages.hpp"

#include <cstdint>
#include <set>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

/// The name under which other nodes address the actor.
inline constexpr auto limits_courier_name = "front-limits";

using limits_courier_actor = caf::typed_actor<
  // From the same actor on another node.
  caf::reacts_to<cluster::peer_identity, token_question>,
  caf::reacts_to<cluster::peer_identity, token_answer>,
  // From the gate.
  caf::reacts_to<limits_errand>,
  // From the registry: which nodes have which limits.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// `context` and `gate` must outlive the actor.
struct limits_courier_environment {
  const actors::actor_context* context = nullptr;
  limits_gate* gate = nullptr;
  cluster::links_actor links;
  registry::registry_actor registry;
  node_id self;
  cluster_id cluster;
};

class limits_courier_state {
public:
  static inline constexpr const char* name = limits_courier_name;
  using pointer = limits_courier_actor::stateful_pointer<limits_courier_state>;

  explicit limits_courier_state(pointer self) : self_{self} {}

  void start(const limits_courier_environment& environment);
  void on(const cluster::peer_identity& from, const token_question& x);
  void on(const cluster::peer_identity& from, const token_answer& x) const;
  void on(const limits_errand& x);
  std::uint64_t on(const registry::push& x);
  void tick(std::uint64_t number);

private:
  void announce();
  template <class Request>
  void tell_registry(Request x);

  pointer self_;
  limits_courier_environment in_;
  std::set<std::string> announced_;
  limits_gate::fronts_by_limit fronts_;
  actors::wake_timer alarm_;
};

/// Spawn function.
limits_courier_actor::behavior_type make_limits_courier(
  limits_courier_actor::stateful_pointer<limits_courier_state> self,
  const limits_courier_environment& environment);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::limits_errand)
