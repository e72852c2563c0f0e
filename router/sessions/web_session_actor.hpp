/// The actor that reads and changes stored web sessions, for HTTP clients and the services of apps.
#pragma once

#include "actors/engine/behavior.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/sessions/http_session.hpp"

#include <functional>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

struct web_session_call {
  session_operation what;                     ///< The read, change or removal to execute.
  std::function<void(session_response)> done; ///< Called once, in the actor.
};

using web_session_actor = caf::typed_actor<
  // From the HTTP port.
  caf::reacts_to<web_session_call>>;

struct web_session_state {
  static inline constexpr const char* name = "web-sessions";
};

/// Returns the actor's behavior; pass this function to `spawn`. The actor reaches the sharded store
/// through `data`. @pre `context` outlives the actor.
web_session_actor::behavior_type make_web_sessions(
  web_session_actor::stateful_pointer<web_session_state> self,
  const actors::actor_context* context, const data_client_actor& data);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::web_session_call)
