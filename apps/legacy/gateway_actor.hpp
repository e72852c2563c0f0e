/// Compatibility actors through which apps of release 0.1 (commit 7d9aa6a) make RPCs. A *gateway*
/// calls any service by name; a *consumer* calls one fixed service.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/locator.hpp"
#include "registry/entries.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/calls/service_client.hpp"

#include <cstdint>
#include <optional>
#include <string>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

using registry::parse_service_name;

/// A call of the service `service`, written `group/interface:version`.
struct gateway_call {
  std::string service;
  call_request what;
};

using gateway_actor = caf::typed_actor<
  // Calls the named service. Fails as `service_client::call` does.
  caf::replies_to<gateway_call>::with<call_answer>,
  // Returns the router (the actor that tracks which nodes offer a service), for `make_consumer`.
  caf::replies_to<registry::service_name>::with<service_router_actor>>;

/// Sends `x` via the actor `calls`. Calls `done` once, with ec::stopping if the node ends first.
void call_through(const external_calls_actor& calls, gateway_call x, call_ended done);

/// Pass this to `spawn` to start a gateway. `locator` finds the node's other actors. @pre `context`
/// outlives the actor.
gateway_actor::behavior_type make_gateway(
  gateway_actor::pointer self, const actors::actor_context* context,
  const parts::locator* locator, const service_router_actor& routes);

using consumer_actor = caf::typed_actor<
  // Calls the service. Fails as `service_client::call` does.
  caf::replies_to<call_request>::with<call_answer>,
  // Internal: passed on to the `service_client` (see service_client_parts).
  caf::reacts_to<routes_changed>, caf::reacts_to<provider_lost>,
  caf::reacts_to<invocation_result>, caf::reacts_to<result_batch>,
  caf::reacts_to<send_held>, caf::reacts_to<caf::tick_atom, std::uint64_t>>;

struct consumer_state {
  consumer_state() = default;

  static inline constexpr const char* name = "consumer";
  service_client_environment environment;
  std::optional<service_client> calls;
};

/// Pass this to `spawn` to start a consumer that calls `service` through the router `routes`.
/// @pre `context` outlives the actor.
consumer_actor::behavior_type make_consumer(
  consumer_actor::stateful_pointer<consumer_state> self,
  const actors::actor_context* context, const call_config& config,
  const std::string& service, random_source random, const service_router_actor& routes);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::gateway_call)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::service_name)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::call_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::call_answer)
