/// Calls the services that routes of the load balancer name.
#pragma once

#include "router/calls/external_calls_actor.hpp"
#include "router/front/proxy/call_io.hpp"
#include "router/http/handler_io.hpp"

namespace troupe::router::front {

/// Calls the service of a route.
void call_for_front(
  const external_calls_actor& calls, call x, actors::client_identity who,
  const http_responder& respond);

} // namespace troupe::router::front
