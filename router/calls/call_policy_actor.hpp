/// Reads from the catalog what people have decided about calls, and sends each change to
/// the service router: the rules, the settings of services, and what is set for single
/// providers. Adds the weights that probes of capacity have raised for a short time.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "actors/parts/document.hpp"
#include "registry/registry_actor.hpp"
#include "router/calls/raised_weight.hpp"
#include "router/calls/service_router_actor.hpp"

#include <cstdint>
#include <string_view>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::apps {

using call_policy_actor = caf::typed_actor<
  // From the registry: the raised weights.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // The rules, the settings of services, or those of providers.
  caf::reacts_to<parts::document_text>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class call_policy_state {
public:
  static inline constexpr const char* name = "call-policy";
  using pointer = call_policy_actor::stateful_pointer<call_policy_state>;

  explicit call_policy_state(pointer self) : self_{self} {}

  void start(
    const actors::actor_context* context, const registry::registry_actor& registry,
    const router::service_router_actor& router);

  std::uint64_t on(const registry::push& x);
  void on(const parts::document_text& x);
  void tick(std::uint64_t number);

private:
  void take_raised(const registry::view_change& x);
  void publish();
  [[nodiscard]] error read(std::string_view document, std::string_view text);

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  router::service_router_actor router_;
  router::call_policy policy_; // As people have set it.
  monitor::raised_weights raised_;
  actors::wake_timer timer_; // For the end of a raised weight.
};

/// Spawn function.
/// @pre `context` outlives the actor.
call_policy_actor::behavior_type make_call_policy(
  call_policy_actor::stateful_pointer<call_policy_state> self,
  const actors::actor_context* context, const registry::registry_actor& registry,
  const router::service_router_actor& router);

} // namespace troupe::apps
